package io.kvorum.server.health;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;

/// Samples the commit index, the number of requests, and the compacted revision, so that a report
/// can tell how they have moved. Written by the `clock` thread; read by any thread.
public final class ProgressSampler {
  /// How long a healthy member may take to apply a committed entry.
  public static final Duration MAX_APPLY_DELAY = Duration.ofSeconds(5);

  private final Deque<Sample> samples =
      new ArrayDeque<>(); // bounded by the delay and the tick rate
  private long compactedRevision;
  private volatile long compactionNanos;
  private volatile long earlierCommitIndex;
  private volatile long requestsPerSecond;

  private record Sample(long timeNanos, long commitIndex, long requests) {}

  ProgressSampler(long startNanos, long compactedRevision) {
    this.compactionNanos = startNanos;
    this.compactedRevision = compactedRevision;
  }

  void sample(long nowNanos, long commitIndex, long requests) {
    samples.addLast(new Sample(nowNanos, commitIndex, requests));
    while (nowNanos - samples.getFirst().timeNanos() >= MAX_APPLY_DELAY.toNanos()) {
      earlierCommitIndex = samples.removeFirst().commitIndex();
    }
    requestsPerSecond = (requests - samples.getFirst().requests()) / MAX_APPLY_DELAY.toSeconds();
  }

  void sampleCompactedRevision(long nowNanos, long revision) {
    if (revision != compactedRevision) {
      compactedRevision = revision;
      compactionNanos = nowNanos;
    }
  }

  /// Returns an index that was already committed [#MAX_APPLY_DELAY] ago.
  long earlierCommitIndex() {
    return earlierCommitIndex;
  }

  /// Returns the average over the last [#MAX_APPLY_DELAY].
  long requestsPerSecond() {
    return requestsPerSecond;
  }

  /// Returns when the compacted revision last changed, or else when the member started.
  long compactionNanos() {
    return compactionNanos;
  }
}
