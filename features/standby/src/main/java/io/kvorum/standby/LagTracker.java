package io.kvorum.standby;

import io.kvorum.proto.standby.StandbyStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/// Measures how far the standby is behind its source, and holds the problems that the leader
/// reports along with the lag. Written by the `standby` thread and read by any.
///
/// Events have no timestamps, and the two clusters' clocks may differ, so the lag is measured with
/// samples. If a linearizable read that was sent at time T returns revision R, then a standby that
/// has reached R has every write that was acknowledged before T. The lag is the time since the
/// latest such T.
///
/// For example, a read that is sent at 10.0 s returns revision 500, and the standby reaches 500 at
/// 10.3 s. At 10.8 s, the lag is 0.8 s. It keeps growing until the standby reaches another sample,
/// so it also grows while the source is unreachable.
final class LagTracker {
  private final LongSupplier nanoClock;

  /// When the latest sample that the standby has reached was requested. Until [#hasCaughtUp], it is
  /// the time of the last reset.
  private volatile long caughtUpNanos;

  private volatile long sourceRevision;
  private volatile boolean isUnreachable;
  private volatile boolean hasCaughtUp;
  private volatile String problem = "";
  private volatile String promotionError = "";

  /// The sample that the standby has to reach next. Later samples do not replace it, or a standby
  /// that is always slightly behind a busy source would never reach one.
  private Optional<Sample> pendingSample = Optional.empty();

  private record Sample(long requestedNanos, long revision) {}

  LagTracker(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    reset();
  }

  /// Forgets all samples and problems. Called while this member is not the leader, because they
  /// would be stale by the time that it is elected.
  void reset() {
    caughtUpNanos = nanoClock.getAsLong();
    sourceRevision = 0;
    isUnreachable = false;
    hasCaughtUp = false;
    promotionError = "";
    problem = "";
    pendingSample = Optional.empty();
  }

  /// Records a linearizable read of the source that was sent at `requestedNanos`.
  void onSourceRevision(long requestedNanos, long revision) {
    isUnreachable = false;
    sourceRevision = revision;
    if (pendingSample.isEmpty()) {
      pendingSample = Optional.of(new Sample(requestedNanos, revision));
    }
  }

  /// Records that a session is working, and has brought the standby to `revision`.
  void onFollowing(long revision) {
    problem = "";
    if (pendingSample.isPresent() && pendingSample.get().revision() <= revision) {
      caughtUpNanos = pendingSample.get().requestedNanos();
      hasCaughtUp = true;
      pendingSample = Optional.empty();
    }
  }

  void setPromotionError(Optional<String> error) {
    promotionError = error.orElse("");
  }

  void setUnreachable(boolean unreachable) {
    isUnreachable = unreachable;
  }

  /// Records the problem that has ended a session. Returns true if it is the first since the
  /// standby was last following.
  boolean onProblem(String description) {
    boolean isFirst = problem.isEmpty();
    problem = description;
    return isFirst;
  }

  StandbyStatus.Progress progress(long revision) {
    return StandbyStatus.Progress.newBuilder()
        .setUnreachable(isUnreachable)
        .setLagKnown(hasCaughtUp)
        .setLagMillis(Duration.ofNanos(nanoClock.getAsLong() - caughtUpNanos).toMillis())
        .setLagRevisions(Math.max(0, sourceRevision - revision))
        .setProblem(problem)
        .setPromotionError(promotionError)
        .build();
  }
}
