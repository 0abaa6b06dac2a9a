package io.kvorum.simulation.workload;

import static io.kvorum.simulation.check.Violation.Guarantee.WATCH;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedHost;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/// Puts values at a fixed rate, no matter how many are in flight, and measures how long after a put
/// was due its events arrive. All calls go to one member.
public final class OpenLoopWorkload {
  public static final int VALUE_BYTES = 1_000;

  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final Scheduler scheduler = Scheduler.current();
  private final SimulatedHost member;
  private final Client writer;
  private final List<Long> lagMillis = new ArrayList<>();
  private final List<LagRecorder> watchers = new ArrayList<>();
  private final NavigableMap<Long, Long> dueNanosByRevision = new TreeMap<>();

  /// What a phase of the load has achieved.
  ///
  /// @param lagP99Millis of the ordinary watchers. If a put has succeeded and its event is still
  ///   outstanding, the lag so far counts.
  public record Result(long putsPerSecond, long lagP99Millis) {}

  /// What a tenant does.
  public enum Behavior {
    ORDINARY,
    NEVER_READS,
    REPLAYS_HISTORY,
    MANY_STREAMS,
    MANY_CONNECTIONS
  }

  public OpenLoopWorkload(SimulatedHost member) {
    this.member = member;
    this.writer = newClient();
  }

  private Client newClient() {
    return new Client(() -> List.of(member), "").withLargeWindow();
  }

  /// Starts watching from the calling process.
  public void watch(Behavior behavior) {
    Client client = newClient();
    for (int streams = behavior == Behavior.ORDINARY ? 1 : 200; streams > 0; streams--) {
      if (behavior == Behavior.MANY_CONNECTIONS && streams % 4 == 0) {
        client = newClient();
      }
      var call =
          client.start(
              member,
              WatchGrpc.getWatchMethod(),
              CallOptions.DEFAULT,
              behavior == Behavior.ORDINARY ? addWatcher() : new ClientCall.Listener<>() {});
      call.request(behavior == Behavior.NEVER_READS ? 0 : Integer.MAX_VALUE);
      var create =
          WatchCreateRequest.newBuilder()
              .setKey(KEY)
              .setStartRevision(behavior == Behavior.REPLAYS_HISTORY ? 1 : 0);
      call.sendMessage(WatchRequest.newBuilder().setCreateRequest(create).build());
    }
  }

  private LagRecorder addWatcher() {
    watchers.add(new LagRecorder());
    return watchers.getLast();
  }

  /// Sends puts for a while, and returns what has arrived in that time.
  public Result run(int putsPerSecond, int seconds) {
    lagMillis.clear();
    dueNanosByRevision.clear();
    long startNanos = scheduler.nowNanos();
    for (long i = 0; i < (long) putsPerSecond * seconds; i++) {
      scheduler.sleep(startNanos + i * 1_000_000_000 / putsPerSecond - scheduler.nowNanos());
      put();
    }
    for (LagRecorder watcher : watchers) {
      dueNanosByRevision.tailMap(watcher.revision + 1).values().forEach(this::recordLag);
    }
    Collections.sort(lagMillis);
    long p99 = lagMillis.isEmpty() ? Long.MAX_VALUE : lagMillis.get(lagMillis.size() * 99 / 100);
    return new Result(dueNanosByRevision.size() / seconds, p99);
  }

  private void recordLag(long dueNanos) {
    lagMillis.add((scheduler.nowNanos() - dueNanos) / 1_000_000);
  }

  private void put() {
    long dueNanos = scheduler.nowNanos();
    var call =
        writer.start(
            member,
            KVGrpc.getPutMethod(),
            CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT),
            new ClientCall.Listener<>() {
              @Override
              public void onMessage(PutResponse response) {
                dueNanosByRevision.put(response.getHeader().getRevision(), dueNanos);
              }
            });
    ByteBuffer value = ByteBuffer.allocate(VALUE_BYTES).putLong(0, dueNanos);
    call.request(1);
    call.sendMessage(
        PutRequest.newBuilder().setKey(KEY).setValue(ByteString.copyFrom(value)).build());
    call.halfClose();
  }

  private final class LagRecorder extends ClientCall.Listener<WatchResponse> {
    private long revision;

    @Override
    public void onMessage(WatchResponse response) {
      WATCH.check(!response.getCanceled(), "a watcher was canceled: %s", response);
      for (var event : response.getEventsList()) {
        long next = event.getKv().getModRevision();
        WATCH.check(revision == 0 || next == revision + 1, "event %s follows %s", next, revision);
        revision = next;
        recordLag(event.getKv().getValue().asReadOnlyByteBuffer().getLong());
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      WATCH.check(false, "a watch has ended: %s", status);
    }
  }
}
