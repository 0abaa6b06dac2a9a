package io.kvorum.standby;

import io.kvorum.proto.standby.StandbyStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/// Measures how far the standby is behind, from samples of the source's revision. Written by the
/// `standby` thread and read by any.
final class LagTracker {
  private final LongSupplier nanoClock;
  private volatile long caughtUpNanos;
  private volatile long sourceRevision;
  private volatile boolean isUnreachable;
  private volatile boolean hasCaughtUp;
  private volatile String problem = "";
  private volatile String promotionError = "";
  private Optional<Sample> pendingSample = Optional.empty();

  private record Sample(long requestedNanos, long revision) {}

  LagTracker(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    reset();
  }

  /// Forgets everything, as a member must while another one leads.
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

  /// Records what has ended a session, and returns whether the previous one had no problem.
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
