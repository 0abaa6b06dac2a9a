package io.kvorum.raft.node;

import io.kvorum.common.Invariant;
import io.kvorum.raft.RaftOptions;
import io.kvorum.raft.membership.MemberId;
import java.time.Duration;

/// Settings for a [RaftNode].
///
/// @param tick the interval of the core's logical clock
/// @param inboxEntries the maximum number of inputs queued for the `peer` thread; further inputs
///   are rejected
/// @param inboxBytes the maximum payload queued for the `peer` thread; further inputs are rejected
public record RaftNodeOptions(
    MemberId self, RaftOptions core, Duration tick, int inboxEntries, long inboxBytes) {
  public RaftNodeOptions {
    Invariant.check(tick.isPositive(), "tick interval must be positive: %s", tick);
    Invariant.check(
        inboxEntries > 0 && inboxBytes > 0,
        "inbox limits must be positive: %d entries, %d bytes",
        inboxEntries,
        inboxBytes);
  }

  public static RaftNodeOptions defaults(MemberId self) {
    return of(self, RaftOptions.defaults(), Duration.ofMillis(100));
  }

  /// Returns options with the default inbox limits.
  public static RaftNodeOptions of(MemberId self, RaftOptions core, Duration tick) {
    return new RaftNodeOptions(self, core, tick, 64 << 10, 32L << 20);
  }

  /// See [RaftOptions#appliesAhead].
  public RaftNodeOptions withAppliesAhead(boolean isEnabled) {
    return new RaftNodeOptions(
        self, core.withAppliesAhead(isEnabled), tick, inboxEntries, inboxBytes);
  }
}
