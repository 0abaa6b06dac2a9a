package io.kvorum.server.health;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.server.admission.Refusals;
import io.kvorum.server.transport.tls.Tls;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Remembers the events that a health report needs and that a member's current state does not show.
/// Thread-safe.
public final class HealthRecorder {
  /// The number of leader changes that a report has. At this limit, the oldest is dropped.
  static final int MAX_LEADER_CHANGES = 32;

  private final LongSupplier nanoClock;
  private final long startNanos;
  private final AutomaticActions actions;
  private final SyncLatencyWindow syncs = new SyncLatencyWindow();
  private final LongAdder requests = new LongAdder();
  private final LongAdder requestNanos = new LongAdder();
  private final List<Tls> certificates = new CopyOnWriteArrayList<>();
  private volatile List<Leadership> leaderships = List.of(); // newest first
  private volatile OptionalLong downloadNanos = OptionalLong.empty();
  private volatile Supplier<Latencies> latencies = () -> new Latencies(Map.of(), Map.of());
  private volatile Supplier<List<Refusals.Summary>> refusals = List::of;

  /// The numbers of requests since the member started, by their bucket's upper bound in
  /// microseconds.
  public record Latencies(Map<Long, Long> reads, Map<Long, Long> writes) {
    @SuppressWarnings("HashCollisions") // the member defines the buckets
    public Latencies {
      reads = Map.copyOf(reads);
      writes = Map.copyOf(writes);
    }
  }

  /// A period with one leader, or with none.
  public record Leadership(long startNanos, long term, Optional<MemberId> leader) {}

  public HealthRecorder(AutomaticActions actions, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.startNanos = nanoClock.getAsLong();
    this.actions = actions;
  }

  /// Returns the record of this member's automatic actions.
  public AutomaticActions actions() {
    return actions;
  }

  /// Records a sync of the Raft log.
  public void recordSync(long durationNanos) {
    syncs.add(nanoClock.getAsLong(), durationNanos);
  }

  /// Records a completed unary call to the KV service.
  public void recordRequest(long durationNanos) {
    requests.increment();
    requestNanos.add(durationNanos);
  }

  /// Records that a client has downloaded a whole backup.
  public void recordDownload() {
    downloadNanos = OptionalLong.of(nanoClock.getAsLong());
  }

  /// Records the current leader. Failed elections do not count as changes. Must be called on the
  /// `peer` thread.
  public void recordLeader(long term, Optional<MemberId> leader) {
    List<Leadership> earlier = leaderships;
    Optional<Leadership> latest = earlier.stream().findFirst();
    boolean isUnchanged =
        leader.equals(latest.flatMap(Leadership::leader))
            && (leader.isEmpty() || earlier.getFirst().term() == term);
    if (!isUnchanged) {
      Leadership next = new Leadership(nanoClock.getAsLong(), term, leader);
      leaderships =
          Stream.concat(Stream.of(next), earlier.stream()).limit(MAX_LEADER_CHANGES).toList();
    }
  }

  public void register(Supplier<Latencies> histograms) {
    latencies = histograms;
  }

  public void register(Refusals source) {
    refusals = source::summaries;
  }

  public void register(Tls tls) {
    certificates.add(tls);
  }

  /// Returns the time that has passed since a reading of the monotonic clock.
  public long millisSince(long nanos) {
    return Duration.ofNanos(nanoClock.getAsLong() - nanos).toMillis();
  }

  long startNanos() {
    return startNanos;
  }

  SyncLatencyWindow.Summary syncLatency() {
    return syncs.summarize(nanoClock.getAsLong());
  }

  long requests() {
    return requests.sum();
  }

  long requestMicros() {
    return requestNanos.sum() / 1000;
  }

  Latencies latencies() {
    return latencies.get();
  }

  List<Refusals.Summary> refusals() {
    return refusals.get();
  }

  public List<Leadership> leaderships() {
    return leaderships;
  }

  /// Returns how long this member has had no leader, or 0 if it has one.
  long leaderlessMillis() {
    List<Leadership> known = leaderships;
    if (known.isEmpty()) {
      return millisSince(startNanos);
    }
    return known.getFirst().leader().isEmpty() ? millisSince(known.getFirst().startNanos()) : 0;
  }

  List<Tls> certificates() {
    return certificates;
  }

  OptionalLong downloadNanos() {
    return downloadNanos;
  }
}
