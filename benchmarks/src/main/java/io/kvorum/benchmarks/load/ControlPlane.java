package io.kvorum.benchmarks.load;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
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
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/// The API servers of a Kubernetes cluster, one for each member. Each balances its calls across all
/// members, and watches every resource with previous values. Its watches start on its own member.
/// Events reach the leader half a round trip before the followers, so a random placement would
/// decide the median lag.
///
/// The load is open-loop: requests fall due at random, at a fixed average rate, no matter how many
/// are in flight. Latency and watch lag are measured from that time. Calls time out after five
/// seconds.
///
/// | Per 10,000 nodes and second | Size |
/// |---|---|
/// | 1,000 updates of node leases | 0.9 kB |
/// | 33 updates of nodes | 10 kB |
/// | 300 updates of pods | 10 kB |
/// | 200 new events, which share etcd leases | 0.7 kB |
///
/// The methods block, and must be called by one thread. The state is confined to an event loop.
public final class ControlPlane implements AutoCloseable {
  /// The latency that is recorded for a failed request.
  private static final long FAILURE_NANOS = TimeUnit.HOURS.toNanos(1);

  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long MAX_STALENESS_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long RETRY_MILLIS = 25;
  private static final int SCAN_KEYS = 10_000;
  private static final int EVENTS_PER_LEASE = 1_000;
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
  private final BenchmarkKeys events = keys("events", Integer.MAX_VALUE);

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

  /// The size of a Kubernetes cluster.
  ///
  /// @param getsPerNode linearizable reads of single leases, per node and second
  /// @param podUpdatesPerNode likewise
  public record Shape(int nodes, int pods, double getsPerNode, double podUpdatesPerNode) {
    private static final double LEASE_RATE = 0.1;
    private static final double NODE_RATE = 0.0033;
    private static final double POD_RATE = 0.03;
    private static final double EVENT_RATE = 0.02;

    /// A cluster with one pod per node, in which a quarter of the requests are reads.
    public static Shape small(int nodes) {
      return new Shape(nodes, nodes, 0.05, POD_RATE);
    }

    /// A cluster with ten pods per node, whose reads are all served from the API servers' caches.
    public static Shape large(int nodes) {
      return new Shape(nodes, 10 * nodes, 0, POD_RATE);
    }

    public Shape withPods(int count) {
      return new Shape(nodes, count, getsPerNode, podUpdatesPerNode);
    }

    public double requestsPerSecond() {
      return nodes * (writesPerNode() + getsPerNode);
    }

    private double writesPerNode() {
      return LEASE_RATE + NODE_RATE + podUpdatesPerNode + EVENT_RATE;
    }

    public BenchmarkKeys podKeys() {
      return keys("pods", pods);
    }
  }

  /// The latencies of the requests and events that ended in some period, in nanoseconds. A failure
  /// counts as an hour.
  ///
  /// @param watchLag from the time at which a write was due, so it includes the wait for admission
  /// @param staleness from the first response or event, from any member, that showed that the store
  ///   had reached the event's revision
  public record Stats(Histogram writes, Histogram reads, Histogram watchLag, Histogram staleness) {
    public Stats() {
      this(new Histogram(3), new Histogram(3), new Histogram(3), new Histogram(3));
    }

    /// Returns a percentile in milliseconds, which is infinite if it falls on a failure.
    public static double millis(Histogram latencies, double percentile) {
      long nanos = latencies.getValueAtPercentile(percentile);
      return nanos >= FAILURE_NANOS ? Double.POSITIVE_INFINITY : nanos / 1e6;
    }

    public void add(Stats other) {
      writes.add(other.writes);
      reads.add(other.reads);
      watchLag.add(other.watchLag);
      staleness.add(other.staleness);
    }

    public long failures() {
      return writes.getCountBetweenValues(FAILURE_NANOS, Long.MAX_VALUE)
          + reads.getCountBetweenValues(FAILURE_NANOS, Long.MAX_VALUE);
    }

    public long successes() {
      return writes.getTotalCount() + reads.getTotalCount() - failures();
    }
  }

  /// Connects to the members, lists the objects that exist, and starts the watches. An object that
  /// does not exist is created by its first update.
  public ControlPlane(List<String> endpoints, Shape shape) {
    this.shape = shape;
    this.apiServers = endpoints.stream().map(_ -> RoundRobinChannel.open(endpoints, loop)).toList();
    this.members =
        endpoints.stream().map(member -> RoundRobinChannel.open(List.of(member), loop)).toList();
    this.leases = new Resource(keys("leases", shape.nodes()), LEASE_VALUES);
    this.nodes = new Resource(keys("minions", shape.nodes()), LARGE_VALUES);
    this.pods = new Resource(shape.podKeys(), LARGE_VALUES);
    long revision = Math.max(leases.list(), Math.max(nodes.list(), pods.list()));
    onLoop(
        () -> {
          for (int i = 0; i < apiServers.size(); i++) {
            for (BenchmarkKeys keys : List.of(leases.keys, nodes.keys, pods.keys, events)) {
              new Watch(apiServers.get(i), keys, revision).start(members.get(i));
            }
          }
        });
  }

  private static BenchmarkKeys keys(String resource, int count) {
    return new BenchmarkKeys("/registry/" + resource + "/", count);
  }

  /// Creates the objects that a cluster has in addition to those of `previous`, a smaller one.
  public static void grow(String endpoint, Shape previous, Shape shape)
      throws IOException, InterruptedException {
    new BulkWriter("leases", endpoint, LEASE_VALUES)
        .fill(keys("leases", shape.nodes()), previous.nodes());
    new BulkWriter("nodes", endpoint, LARGE_VALUES)
        .fill(keys("minions", shape.nodes()), previous.nodes());
    new BulkWriter("pods", endpoint, LARGE_VALUES).fill(shape.podKeys(), previous.pods());
  }

  /// Sends requests at this rate from now on. Requests that are overdue are not sent.
  public void setRate(double requestsPerSecond) {
    onLoop(
        () -> {
          this.requestsPerSecond = requestsPerSecond;
          nextDueNanos = System.nanoTime();
          sendDueRequests(++schedule);
        });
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
    onLoop(() -> stats.watchLag().recordValueWithCount(FAILURE_NANOS, Math.max(0, pendingEvents)));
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
    double choice = random.nextDouble(shape.writesPerNode() + shape.getsPerNode());
    if (choice < Shape.LEASE_RATE) {
      leases.updateNext(dueNanos);
    } else if (choice < Shape.LEASE_RATE + Shape.NODE_RATE) {
      nodes.updateNext(dueNanos);
    } else if (choice < Shape.LEASE_RATE + Shape.NODE_RATE + shape.podUpdatesPerNode()) {
      pods.updateNext(dueNanos);
    } else if (choice < shape.writesPerNode()) {
      createEvent(dueNanos);
    } else {
      get(leases.keys.key(random.nextInt(shape.nodes())), dueNanos);
    }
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
    ByteString key = events.key(random.nextInt(events.count()));
    call(
        KVGrpc.getTxnMethod(),
        CasWriter.txn(key, value(EVENT_VALUES, dueNanos), 0, eventLease),
        response -> {
          if (response.getSucceeded()) {
            onWritten(dueNanos, response.getHeader().getRevision());
          }
        },
        this::onWriteFailed);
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
    latencies.recordValue(FAILURE_NANOS);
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
            confine(
                () -> {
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
              .setPrevKv(true);
      ClientCall<WatchRequest, WatchResponse> call =
          channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT.withWaitForReady());
      call.start(this, new Metadata());
      call.request(Integer.MAX_VALUE);
      call.sendMessage(WatchRequest.newBuilder().setCreateRequest(create).build());
    }

    @Override
    public void onMessage(WatchResponse response) {
      if (response.getCanceled()) {
        cancellation = response;
      }
      confine(() -> response.getEventsList().forEach(this::onEvent));
    }

    private void onEvent(Event event) {
      revision = event.getKv().getModRevision();
      if (event.getType() == Event.EventType.PUT) {
        long dueNanos = event.getKv().getValue().asReadOnlyByteBuffer().getLong();
        stats.watchLag().recordValue(System.nanoTime() - dueNanos);
        stats.staleness().recordValue(observe(revision));
        pendingEvents--;
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      retryLater(() -> start(apiServer));
    }
  }
}
