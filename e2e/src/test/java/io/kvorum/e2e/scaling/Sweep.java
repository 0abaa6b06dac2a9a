package io.kvorum.e2e.scaling;

import static com.google.protobuf.ByteString.copyFromUtf8;

import io.kvorum.e2e.scaling.Probes.Probe;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Runs the attacks at the sizes n and 4n, and reports work that has grown more than eightfold.
///
/// Work that is linear in what the attacker sends grows fourfold, and quadratic work sixteenfold.
/// That rule applies as it is to a *batch*: building or removing a state, or one large input. For a
/// small request, sending n of them would take too long. But n requests grow more than eightfold
/// exactly if one of them grows more than twofold, so a single request is measured.
///
/// For example, if each progress request visits all watchers, its loop runs 256 times at the first
/// size, and 1,024 times at the second. The allowance is twice 256, plus the noise.
///
/// A client pays for a response by reading it, and for a long read with its share of a pool, so the
/// event loop's allowance also grows with those. And since a member has background work, and may
/// fill a cache or clean up after an earlier request, the work of a probe is the least of several
/// runs.
final class Sweep {
  private static final int RUNS_AT_FIRST_SIZE = 2;
  private static final int MAX_RUNS_AT_SECOND_SIZE = 5;

  /// The loop iterations that one more byte of response justifies.
  private static final int WORK_PER_RESPONSE_BYTE = 4;

  /// A long read returns to the event loop between its steps. That is paid for, as long as the
  /// steps themselves, which the pools charge to the client, take this many times as much work.
  private static final int POOL_WORK_PER_LOOP_WORK = 20;

  /// Netty's table of a connection's streams uses linear probing, so even a well-behaved client's
  /// lookups occasionally pass all its streams, at about a nanosecond each. This is a known limit
  /// (reference/limits.md), which only `--max-concurrent-streams` bounds.
  private static final String STREAM_TABLE = "IntObjectHashMap.";

  private final Target target;
  private final Meter meter;
  private final Scale scale;
  private final Map<String, Work> atFirstSize = new HashMap<>();
  private final List<String> findings = new ArrayList<>();

  /// The sizes and the tolerances, which are in loop iterations.
  ///
  /// @param size the first size of most states, and of large inputs
  /// @param cheapSize the first size of a [cheap][AttackerState#isCheap] state
  /// @param requestNoise by how much the work of a small request can vary
  /// @param batchNoise the same for a batch
  record Scale(int size, int cheapSize, long requestNoise, long batchNoise) {}

  private record Work(Map<String, Long> byPlace, long responseBytes) {
    long at(String place) {
      return byPlace.getOrDefault(place, 0L);
    }

    long onPools() {
      return byPlace.keySet().stream().filter(Sweep::isPool).mapToLong(this::at).sum();
    }

    Work min(Work other) {
      Map<String, Long> least = new HashMap<>(byPlace);
      least.replaceAll((place, work) -> Math.min(work, other.at(place)));
      return new Work(least, Math.min(responseBytes, other.responseBytes));
    }
  }

  private enum Kind {
    REQUEST,
    BATCH
  }

  private interface Step {
    void run() throws Exception;
  }

  Sweep(Target target, Meter meter, Scale scale) {
    this.target = target;
    this.meter = meter;
    this.scale = scale;
  }

  /// Returns a line for each probe and each place whose work has grown too much.
  List<String> run() throws Exception {
    for (int factor : List.of(1, 4)) {
      for (Probe probe : Probes.largeInputs()) {
        run(probe, "", Kind.BATCH, factor * scale.size());
      }
      attackStates(factor);
    }
    return findings;
  }

  /// Like [#run], but measures only single requests, while the member has nothing else to do. The
  /// work of a batch depends on how the threads happen to divide it.
  List<String> runSingleRequests() throws Exception {
    for (int factor : List.of(1, 4)) {
      target.growUsersAndRoles(factor * scale.size());
      Deque<AutoCloseable> removals = new ArrayDeque<>();
      for (AttackerState state : AttackerState.values()) {
        settle(() -> removals.push(state.build(target, sizeOf(state, factor))));
        target.awaitSyncedWatchers();
      }
      sendRequests();
      while (!removals.isEmpty()) {
        settle(removals.pop()::close);
      }
    }
    return findings;
  }

  private int sizeOf(AttackerState state, int factor) {
    return factor * (state.isCheap ? scale.cheapSize() : scale.size());
  }

  private void sendRequests() throws Exception {
    target.awaitFreeMemory(); // or else the requests would be rejected before they do any work
    for (Probe probe : Probes.requests()) {
      run(probe, "", Kind.REQUEST, 0);
    }
    for (Probe probe : Probes.watchMessages()) {
      run(probe, "", Kind.REQUEST, 0);
    }
  }

  private void settle(Step step) throws Exception {
    step.run();
    target.attacker().flush();
    target.awaitAppliedEverywhere();
  }

  private void attackStates(int factor) throws Exception {
    target.growUsersAndRoles(factor * scale.size()); // not measured, because only root can do it
    target.awaitAppliedEverywhere();
    Deque<AutoCloseable> removals = new ArrayDeque<>();
    for (AttackerState state : AttackerState.values()) {
      runOnce("building " + state, () -> removals.push(state.build(target, sizeOf(state, factor))));
    }
    sendRequests();
    // The second connection is too small to be refused, and so takes the usage beyond the limit.
    try (Client _ = exhaustMemory();
        RawConnection _ = new RawConnection(target.attacker()).withStreams(40)) {
      for (Probe probe : Probes.watchMessages()) {
        run(probe, " while memory is short", Kind.REQUEST, 0);
      }
    }
    target.awaitFreeMemory();
    for (AttackerState state : List.of(AttackerState.values()).reversed()) {
      runOnce("removing " + state, removals.pop()::close);
    }
  }

  /// Returns a connection that has created watchers until it was refused.
  private Client exhaustMemory() {
    Client client = new Client(target.attacker().port(), target.attacker().token());
    Client.Call stream = client.start(WatchGrpc.getWatchMethod());
    var watcher = WatchCreateRequest.newBuilder().setKey(copyFromUtf8("m".repeat(900)));
    do {
      for (int i = 0; i < 256; i++) {
        stream.send(WatchRequest.newBuilder().setCreateRequest(watcher));
      }
    } while (!Target.drain(stream).getFirst().getCanceled());
    return client;
  }

  private void run(Probe probe, String condition, Kind kind, int size) throws Exception {
    String name = probe.name() + condition;
    Step step = () -> probe.action().run(target, size);
    Work least = measure(step);
    Work first = atFirstSize.get(name);
    if (first == null) {
      for (int run = 1; run < RUNS_AT_FIRST_SIZE; run++) {
        least = least.min(measure(step));
      }
      atFirstSize.put(name, least);
      return;
    }
    // Further runs could only lower the result.
    for (int run = 1;
        run < MAX_RUNS_AT_SECOND_SIZE && !excess(name, kind, first, least).isEmpty();
        run++) {
      least = least.min(measure(step));
    }
    findings.addAll(excess(name, kind, first, least));
  }

  private void runOnce(String name, Step step) throws Exception {
    Work work = measure(() -> settle(step));
    // After a large revision, each stream catches up by itself, in turns that its tenant pays for.
    target.awaitSyncedWatchers();
    Work first = atFirstSize.putIfAbsent(name, work);
    if (first != null) {
      findings.addAll(excess(name, Kind.BATCH, first, work));
    }
  }

  private Work measure(Step step) throws Exception {
    long bytesBefore = target.attacker().receivedBytes();
    var _ = meter.read();
    step.run();
    return new Work(meter.read(), target.attacker().receivedBytes() - bytesBefore);
  }

  private static boolean isPool(String place) {
    return place.contains("-read-");
  }

  private static boolean isEventLoop(String place) {
    return place.contains("client-");
  }

  private List<String> excess(String name, Kind kind, Work first, Work second) {
    int growth = kind == Kind.REQUEST ? 2 : 8;
    long noise = kind == Kind.REQUEST ? scale.requestNoise() : scale.batchNoise();
    long paidBytes = Math.max(0, second.responseBytes() - growth * first.responseBytes());
    long paid = paidBytes * WORK_PER_RESPONSE_BYTE + second.onPools() / POOL_WORK_PER_LOOP_WORK;
    return second.byPlace().keySet().stream()
        .filter(place -> !isPool(place) && !place.startsWith(STREAM_TABLE))
        .filter(place ->
            second.at(place) > growth * first.at(place) + noise + (isEventLoop(place) ? paid : 0))
        .sorted()
        .map(
            place -> "%s: %s: %,d -> %,d".formatted(name, place, first.at(place), second.at(place)))
        .toList();
  }
}
