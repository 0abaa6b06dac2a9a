package io.kvorum.common.check;

import java.util.function.Consumer;

/// Checks that one lease does not expire before its TTL has passed since the last acknowledged
/// renewal was sent (spec/raft.md §6.2). Observations can be reported in any order, except that a
/// revocation comes first. All times are from one clock.
public final class LeaseChecker {
  private final Consumer<String> violations;
  private long validUntilNanos = Long.MIN_VALUE;
  private long endedNanos = Long.MAX_VALUE;
  private boolean isRevoked;

  public LeaseChecker(Consumer<String> violations) {
    this.violations = violations;
  }

  /// Records an acknowledged grant or keep-alive.
  ///
  /// @param validUntilNanos when the request was sent, plus the TTL
  public void onRenewed(long validUntilNanos) {
    this.validUntilNanos = Math.max(this.validUntilNanos, validUntilNanos);
    check();
  }

  /// Records that the lease was found to be gone.
  public void onEnded(long nanos) {
    endedNanos = Math.min(endedNanos, nanos);
    check();
  }

  /// Records that a revocation is about to be sent, so the lease may end at any time.
  public void beforeRevoke() {
    isRevoked = true;
  }

  private void check() {
    if (!isRevoked && endedNanos < validUntilNanos) {
      violations.accept("expired %d ns too early".formatted(validUntilNanos - endedNanos));
    }
  }
}
