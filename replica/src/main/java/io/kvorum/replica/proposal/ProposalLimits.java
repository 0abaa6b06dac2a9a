package io.kvorum.replica.proposal;

import io.kvorum.replica.command.CommandTraits.Priority;
import io.kvorum.replica.limits.RequestSizes;
import java.time.Duration;

/// Limits on pending proposals. A command that exceeds a limit is rejected with
/// [ProposalFailure.TooManyRequests]. Commands that free resources (revokes, alarms, compactions)
/// and the member's internal commands get additional headroom.
///
/// @param maxRequestBytes the maximum command size (`max-request-bytes`), measured as etcd would
///   encode it
/// @param maxPending the maximum number of pending commands
/// @param maxPendingBytes the maximum encoded size of all pending commands
/// @param maxBacklogBytes the maximum size of committed but unapplied entries
/// @param maxBacklogAge the maximum age of the oldest unapplied entry. A limit on the entry count
///   would reject commands even when the applier is fast
/// @param requestTimeout how long a command waits for its outcome
/// @param leaderLossWindow the window before an election, two election timeouts long. If a command
///   submitted in this window times out, the timeout is attributed to the election
public record ProposalLimits(
    int maxRequestBytes,
    int maxPending,
    long maxPendingBytes,
    long maxBacklogBytes,
    Duration maxBacklogAge,
    Duration requestTimeout,
    Duration leaderLossWindow) {
  /// The headroom is the limit divided by this number.
  private static final int HEADROOM_DIVISOR = 4;

  public ProposalLimits {
    if (maxRequestBytes < 1
        || maxPending < 1
        || maxPendingBytes < maxRequestBytes
        || maxBacklogBytes < 1) {
      throw new IllegalArgumentException("limits are too small to admit any command");
    }
  }

  /// Returns the defaults for an election timeout: 1.5 MiB per command, 65,536 pending commands
  /// totaling 64 MiB, a backlog of 32 MiB or 5 s, and a request timeout of 5 s plus two election
  /// timeouts.
  public static ProposalLimits of(Duration electionTimeout) {
    Duration window = electionTimeout.plus(electionTimeout);
    return new ProposalLimits(
        1_572_864,
        64 << 10,
        64L << 20,
        32L << 20,
        Duration.ofSeconds(5),
        Duration.ofSeconds(5).plus(window),
        window);
  }

  /// Returns a copy with the given request sizes.
  public ProposalLimits withSizes(RequestSizes sizes) {
    return new ProposalLimits(
        sizes.requestBytes(),
        maxPending,
        Math.max(maxPendingBytes, sizes.maxQueuedBytes()),
        maxBacklogBytes,
        maxBacklogAge,
        requestTimeout,
        leaderLossWindow);
  }

  /// Returns a copy with the given maximum number of pending commands.
  public ProposalLimits withMaxPending(int commands) {
    return new ProposalLimits(
        maxRequestBytes,
        commands,
        maxPendingBytes,
        maxBacklogBytes,
        maxBacklogAge,
        requestTimeout,
        leaderLossWindow);
  }

  /// Returns the effective limit for a priority, including any headroom.
  static long effectiveLimit(long limit, Priority priority) {
    return switch (priority) {
      case NORMAL -> limit;
      case RESERVED -> limit + Math.max(1, limit / HEADROOM_DIVISOR);
    };
  }
}
