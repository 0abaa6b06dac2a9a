package io.kvorum.benchmarks.kubernetes;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.BulkWriter;
import io.kvorum.benchmarks.load.CasWriter;
import io.kvorum.benchmarks.load.ObjectGenerator;
import io.kvorum.benchmarks.load.ValueGenerator;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchProgressRequest;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import io.netty.channel.EventLoop;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/// The API servers of a Kubernetes cluster, one for each member. Each balances its calls across all
/// members, and watches every resource with previous values and progress notifications. Its watches
/// start on its own member. Events reach the leader half a round trip before the followers, so a
/// random placement would decide the median lag.
///
/// The load is open-loop: requests fall due at random, at a fixed average rate, no matter how many
/// are in flight. Latency and watch lag are measured from that time. Calls time out after five
/// seconds.
///
/// The methods block, and must be called by one thread. The state is confined to an event loop.
public final class ControlPlane implements AutoCloseable {
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long MAX_STALENESS_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long RETRY_MILLIS = 25;
  private static final int SCAN_KEYS = 10_000;
  private static final int EVENTS_PER_LEASE = 8; // as in the recording
  private static final int SHORT_LIVED_PODS = 20;
  private static final long EVENT_TTL_SECONDS = 3_600;

  /// Lets the event loop read responses while it is behind schedule.
  private static final int MAX_REQUESTS_PER_TASK = 100;

  /// Visits all objects in turn, but not in key order.
  private static final long STRIDE = 2_654_435_761L;

  private static final ValueGenerator LEASE_VALUES = new ObjectGenerator(892, 892);
  private static final ValueGenerator LARGE_VALUES = new ObjectGenerator(9_992, 9_992);
  private static final ValueGenerator EVENT_VALUES = new ObjectGenerator(692, 692);

  private final EventLoop loop =
      new SingleThreadIoEventLoop(
          null, new DefaultThreadFactory("api-servers", true), EpollIoHandler.newFactory());
  private final SplittableRandom random = new SplittableRandom();
  private final Set<Status.Code> printedFailures = EnumSet.noneOf(Status.Code.class);
  private final Shape shape;
  private final List<ManagedChannel> apiServers;
  private final List<ManagedChannel> members;
  private final Resource leases;
  private final Resource nodes;
  private final Resource pods;
  private final Optional<PeriodicCalls> periodicCalls;
  private final List<Watch> watches = new ArrayList<>();
  private final Queue<KeyValue> shortLivedPods = new ArrayDeque<>();

  private final NavigableMap<Long, Long> firstSeenNanos = new TreeMap<>(); // by revision
  private Stats stats = new Stats();
  private double requestsPerSecond;
  private long nextDueNanos;
  private int schedule; // identifies the current one
  private long requestCount;
  private long eventCount;
  private long eventLease;
  private long pendingCalls;
  private long pendingEvents;
  private volatile boolean isClosed;
  private volatile @Nullable WatchResponse cancellation;

  /// Connects to the members, lists the objects that exist, and starts the watches. An object that
  /// does not exist is created by its first update.
  public ControlPlane(List<String> endpoints, Shape shape) {
    this.shape = shape;
    this.apiServers = endpoints.stream().map(_ -> RoundRobinChannel.open(endpoints, loop)).toList();
    this.members =
        endpoints.stream().map(member -> RoundRobinChannel.open(List.of(member), loop)).toList();
    this.leases = new Resource(shape.leaseKeys(), LEASE_VALUES);
    this.nodes = new Resource(shape.nodeKeys(), LARGE_VALUES);
    this.pods = new Resource(shape.podKeys(), LARGE_VALUES);
    long revision = Math.max(leases.list(), Math.max(nodes.list(), pods.list()));
    onLoop(() -> {
      for (int i = 0; i < apiServers.size(); i++) {
        for (BenchmarkKeys keys : shape.resources()) {
          watches.add(new Watch(apiServers.get(i), keys, revision));
          watches.getLast().start(members.get(i));
        }
      }
    });
    this.periodicCalls =
        shape.hasPeriodicCalls()
            ? Optional.of(
                new PeriodicCalls(
                    endpoints,
                    shape,
                    revision,
                    failure -> onLoop(() -> recordFailure(stats.reads(), failure))))
            : Optional.empty();
  }

  /// Creates the objects that a cluster has in addition to those of `previous`, a smaller one.
  public static void grow(String endpoint, Shape previous, Shape shape)
      throws IOException, InterruptedException {
    new BulkWriter("leases", endpoint, LEASE_VALUES).fill(shape.leaseKeys(), previous.nodes());
    new BulkWriter("nodes", endpoint, LARGE_VALUES).fill(shape.nodeKeys(), previous.nodes());
    new BulkWriter("pods", endpoint, LARGE_VALUES).fill(shape.podKeys(), previous.pods());
    if (previous.nodes() == 0) {
      for (BenchmarkKeys resource : Shape.QUIET_RESOURCES) {
        new BulkWriter(resource.prefix(), endpoint, LEASE_VALUES).fill(resource);
      }
    }
  }

  /// Sends requests at this rate from now on. Requests that are overdue are not sent.
  public void setRate(double requestsPerSecond) {
    onLoop(() -> {
      this.requestsPerSecond = requestsPerSecond;
      nextDueNanos = System.nanoTime();
      sendDueRequests(++schedule);
    });
  }

  /// Connects to the members that were down, without waiting for the backoff.
  public void reconnect() {
    apiServers.forEach(ManagedChannel::resetConnectBackoff);
  }

  /// Discards the statistics so far, and returns those of the next `duration`.
  public Stats measure(Duration duration) throws InterruptedException {
    var _ = takeStats();
    Thread.sleep(duration);
    return takeStats();
  }

  /// Returns the statistics since the previous call.
  ///
  /// @throws IllegalStateException if a watcher was canceled, because its lag would go unrecorded
  public Stats takeStats() {
    if (cancellation != null) {
      throw new IllegalStateException("a watcher was canceled: " + cancellation);
    }
    return loop.submit(
            () -> {
              Stats taken = stats;
              stats = new Stats();
              return taken;
            })
        .syncUninterruptibly()
        .getNow();
  }

  /// Stops sending requests, waits for their responses and events, and returns the statistics since
  /// [#takeStats]. An event that does not arrive in time counts as a failure.
  public Stats drain() throws InterruptedException {
    setRate(0);
    long endNanos = System.nanoTime() + 2 * TIMEOUT_NANOS;
    while (System.nanoTime() - endNanos < 0
        && loop.submit(() -> pendingCalls > 0 || pendingEvents > 0).sync().getNow()) {
      Thread.sleep(10);
    }
    onLoop(() ->
        stats.watchLag().recordValueWithCount(Stats.FAILURE_NANOS, Math.max(0, pendingEvents)));
    return takeStats();
  }

  private void onLoop(Runnable task) {
    var _ = loop.submit(task).syncUninterruptibly();
  }

  private void sendDueRequests(int expectedSchedule) {
    if (schedule != expectedSchedule || requestsPerSecond == 0) {
      return;
    }
    long nowNanos = System.nanoTime();
    for (int i = 0; i < MAX_REQUESTS_PER_TASK && nextDueNanos - nowNanos <= 0; i++) {
      sendRequest(nextDueNanos);
      nextDueNanos += (long) (random.nextExponential() * 1e9 / requestsPerSecond);
    }
    var _ =
        loop.schedule(
            () -> sendDueRequests(expectedSchedule),
            nextDueNanos - System.nanoTime(),
            TimeUnit.NANOSECONDS);
  }

  private void sendRequest(long dueNanos) {
    switch (shape.nextRequest(random)) {
      case UPDATE_LEASE -> leases.updateNext(dueNanos);
      case UPDATE_NODE -> nodes.updateNext(dueNanos);
      case UPDATE_POD -> pods.updateNext(dueNanos);
      case CREATE_OR_DELETE_POD -> {
        if (shortLivedPods.size() < SHORT_LIVED_PODS) {
          createPod(dueNanos);
        } else {
          delete(shortLivedPods.remove(), dueNanos);
        }
      }
      case CREATE_EVENT -> createEvent(dueNanos);
      case GET -> get(leases.keys.key(random.nextInt(shape.nodes())), dueNanos);
      case GET_REVISION -> get(leases.keys.end(), dueNanos);
      case REQUEST_PROGRESS -> watches.get(random.nextInt(watches.size())).requestProgress();
    }
  }

  private void createPod(long dueNanos) {
    ByteString key = pods.keys.key(random.nextInt(shape.pods(), Integer.MAX_VALUE));
    write(
        CasWriter.txn(key, value(LARGE_VALUES, dueNanos), 0, 0),
        dueNanos,
        revision ->
            shortLivedPods.add(KeyValue.newBuilder().setKey(key).setModRevision(revision).build()));
  }

  private void delete(KeyValue pod, long dueNanos) {
    TxnRequest.Builder txn =
        CasWriter.txn(pod.getKey(), ByteString.EMPTY, pod.getModRevision(), 0).toBuilder();
    txn.getSuccessBuilder(0).getRequestDeleteRangeBuilder().setKey(pod.getKey());
    write(txn.build(), dueNanos, _ -> {});
  }

  /// Sends a guarded write that is not retried. `onSuccess` receives its revision.
  private void write(TxnRequest txn, long dueNanos, LongConsumer onSuccess) {
    call(
        KVGrpc.getTxnMethod(),
        txn,
        response -> {
          if (response.getSucceeded()) {
            onWritten(dueNanos, response.getHeader().getRevision());
            onSuccess.accept(response.getHeader().getRevision());
          }
        },
        this::onWriteFailed);
  }

  /// Like etcd's Go client, retries a read that fails because of a leader change, for example.
  private void get(ByteString key, long dueNanos) {
    call(
        KVGrpc.getRangeMethod(),
        RangeRequest.newBuilder().setKey(key).build(),
        _ -> stats.reads().recordValue(System.nanoTime() - dueNanos),
        failure -> {
          if (failure.getCode() == Status.Code.UNAVAILABLE
              && System.nanoTime() - dueNanos < TIMEOUT_NANOS) {
            retryLater(() -> get(key, dueNanos));
          } else {
            recordFailure(stats.reads(), failure);
          }
        });
  }

  private void retryLater(Runnable call) {
    if (!isClosed) {
      var _ = loop.schedule(call, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void createEvent(long dueNanos) {
    if (eventCount++ % EVENTS_PER_LEASE == 0) {
      call(
          LeaseGrpc.getLeaseGrantMethod(),
          LeaseGrantRequest.newBuilder().setTTL(EVENT_TTL_SECONDS).build(),
          lease -> eventLease = lease.getID(),
          this::onWriteFailed);
    }
    ByteString key = Shape.EVENTS.key(random.nextInt(Shape.EVENTS.count()));
    write(CasWriter.txn(key, value(EVENT_VALUES, dueNanos), 0, eventLease), dueNanos, _ -> {});
  }

  /// Returns a value that begins with the time at which it was due.
  private ByteString value(ValueGenerator values, long dueNanos) {
    return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, dueNanos))
        .concat(values.next(random));
  }

  /// Notes that the store has reached `revision`, and returns for how long that has been known.
  private long observe(long revision) {
    long nowNanos = System.nanoTime();
    Map.Entry<Long, Long> earlier = firstSeenNanos.ceilingEntry(revision);
    if (earlier != null) {
      return nowNanos - earlier.getValue();
    }
    firstSeenNanos.put(revision, nowNanos);
    if (nowNanos - firstSeenNanos.firstEntry().getValue() > MAX_STALENESS_NANOS) {
      firstSeenNanos.pollFirstEntry();
    }
    return 0;
  }

  private void onWritten(long dueNanos, long revision) {
    var _ = observe(revision);
    stats.writes().recordValue(System.nanoTime() - dueNanos);
    pendingEvents += apiServers.size();
  }

  private void onWriteFailed(Status failure) {
    recordFailure(stats.writes(), failure);
  }

  private void recordFailure(Histogram latencies, Status failure) {
    latencies.recordValue(Stats.FAILURE_NANOS);
    if (!isClosed && printedFailures.add(failure.getCode())) {
      System.out.println("a call failed: " + failure.getCode() + ": " + failure.getDescription());
    }
  }

  private <Q, R> void call(
      MethodDescriptor<Q, R> method,
      Q request,
      Consumer<R> onResponse,
      Consumer<Status> onFailure) {
    CallOptions options =
        CallOptions.DEFAULT
            .withWaitForReady()
            .withDeadlineAfter(TIMEOUT_NANOS, TimeUnit.NANOSECONDS);
    pendingCalls++;
    ClientCall<Q, R> call =
        apiServers.get((int) (requestCount++ % apiServers.size())).newCall(method, options);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(R response) {
            confine(() -> onResponse.accept(response));
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            confine(() -> {
              pendingCalls--;
              if (!status.isOk()) {
                onFailure.accept(status);
              }
            });
          }
        },
        new Metadata());
    call.sendMessage(request);
    call.halfClose();
    call.request(1);
  }

  /// gRPC reports a few failures on threads of its own.
  private void confine(Runnable task) {
    if (loop.inEventLoop()) {
      task.run();
    } else {
      loop.execute(task);
    }
  }

  @Override
  public void close() {
    isClosed = true;
    periodicCalls.ifPresent(PeriodicCalls::close);
    setRate(0);
    apiServers.forEach(ManagedChannel::shutdownNow);
    members.forEach(ManagedChannel::shutdownNow);
    var _ = loop.shutdownGracefully(100, 1_000, TimeUnit.MILLISECONDS).syncUninterruptibly();
  }

  /// Objects that are updated with a transaction, which is guarded by their mod revision.
  private final class Resource {
    private final BenchmarkKeys keys;
    private final ValueGenerator values;
    private final long[] modRevisions;
    private long updateCount;

    Resource(BenchmarkKeys keys, ValueGenerator values) {
      this.keys = keys;
      this.values = values;
      this.modRevisions = new long[keys.count()];
    }

    /// Reads the mod revisions, and returns the store's revision.
    long list() {
      long revision = 0;
      for (int first = 0; first < keys.count(); first += SCAN_KEYS) {
        RangeResponse page =
            KVGrpc.newBlockingStub(apiServers.getFirst())
                .withWaitForReady()
                .withDeadlineAfter(Duration.ofMinutes(1))
                .range(
                    RangeRequest.newBuilder()
                        .setKey(keys.key(first))
                        .setRangeEnd(keys.key(Math.min(keys.count(), first + SCAN_KEYS)))
                        .setKeysOnly(true)
                        .build());
        for (KeyValue object : page.getKvsList()) {
          modRevisions[Math.toIntExact(keys.number(object.getKey()))] = object.getModRevision();
        }
        revision = page.getHeader().getRevision();
      }
      return revision;
    }

    void updateNext(long dueNanos) {
      update((int) (updateCount++ * STRIDE % keys.count()), dueNanos);
    }

    /// Retries after a conflict, which follows an update that failed but took effect.
    private void update(int number, long dueNanos) {
      call(
          KVGrpc.getTxnMethod(),
          CasWriter.txn(keys.key(number), value(values, dueNanos), modRevisions[number], 0),
          response -> {
            if (response.getSucceeded()) {
              modRevisions[number] = response.getHeader().getRevision();
              onWritten(dueNanos, response.getHeader().getRevision());
            } else {
              modRevisions[number] =
                  response.getResponses(0).getResponseRange().getKvs(0).getModRevision();
              update(number, dueNanos);
            }
          },
          ControlPlane.this::onWriteFailed);
    }
  }

  /// Resumes on any member when its stream ends.
  private final class Watch extends ClientCall.Listener<WatchResponse> {
    private final ManagedChannel apiServer;
    private final BenchmarkKeys keys;
    private long revision;
    private @Nullable ClientCall<WatchRequest, WatchResponse> stream;

    Watch(ManagedChannel apiServer, BenchmarkKeys keys, long revision) {
      this.apiServer = apiServer;
      this.keys = keys;
      this.revision = revision;
    }

    void start(ManagedChannel channel) {
      WatchCreateRequest.Builder create =
          WatchCreateRequest.newBuilder()
              .setKey(keys.first())
              .setRangeEnd(keys.end())
              .setStartRevision(revision + 1)
              .setPrevKv(true)
              .setProgressNotify(true);
      ClientCall<WatchRequest, WatchResponse> call =
          channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT.withWaitForReady());
      call.start(this, new Metadata());
      call.request(Integer.MAX_VALUE);
      call.sendMessage(WatchRequest.newBuilder().setCreateRequest(create).build());
      stream = call;
    }

    void requestProgress() {
      if (stream != null) {
        stream.sendMessage(
            WatchRequest.newBuilder()
                .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                .build());
      }
    }

    @Override
    public void onMessage(WatchResponse response) {
      if (response.getCanceled()) {
        cancellation = response;
      }
      confine(() -> {
        if (response.getEventsCount() == 0 && !response.getCreated()) {
          revision = Math.max(revision, response.getHeader().getRevision());
        }
        response.getEventsList().forEach(this::onEvent);
      });
    }

    private void onEvent(Event event) {
      revision = event.getKv().getModRevision();
      if (event.getType() == Event.EventType.PUT) {
        long dueNanos = event.getKv().getValue().asReadOnlyByteBuffer().getLong();
        stats.watchLag().recordValue(System.nanoTime() - dueNanos);
        stats.staleness().recordValue(observe(revision));
        pendingEvents--;
      } else if (!keys.equals(Shape.EVENTS)) { // events are deleted by their leases
        pendingEvents--;
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      confine(() -> stream = null);
      retryLater(() -> start(apiServer));
    }
  }
}
