package io.kvorum.replica.proposal;

import io.kvorum.replica.command.CommandTraits.Priority;
import io.kvorum.replica.limits.RequestSizes;
import java.time.Duration;

/// Limits how many commands may wait for the log. A command above a limit is refused with
/// [ProposalFailure.TooManyRequests]. Commands that free resources (revokes, alarms, compactions)
/// and the member's own commands may exceed the limits by a reserve.
///
/// @param requestBytes the largest command (`max-request-bytes`), measured as etcd would encode it
/// @param waiting how many commands may wait for their outcome
/// @param waitingBytes the encoded size of all waiting commands
/// @param backlogBytes the size of all entries that are committed but not yet applied
/// @param backlogAge how long the oldest committed entry may wait to be applied. A limit on the
///   number of entries would refuse commands even while they are applied fast
/// @param requestTimeout how long a command waits for its outcome
/// @param leaderLossWindow a timeout is attributed to an election if the command was submitted at
///   most this long before it; two election timeouts
public record ProposalLimits(
    int requestBytes,
    int waiting,
    long waitingBytes,
    long backlogBytes,
    Duration backlogAge,
    Duration requestTimeout,
    Duration leaderLossWindow) {
  /// The reserve is the limit divided by this number.
  private static final int RESERVE_DIVISOR = 4;

  public ProposalLimits {
    if (requestBytes < 1 || waiting < 1 || waitingBytes < requestBytes || backlogBytes < 1) {
      throw new IllegalArgumentException("a bound is too small for any command");
    }
  }

  /// Returns the defaults for an election timeout: 1.5 MiB per command, 64 Ki waiting commands of
  /// 64 MiB in total, a backlog of 32 MiB or 5 s, and a request timeout of 5 s plus two election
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

  /// Returns these limits with other request sizes.
  public ProposalLimits withSizes(RequestSizes sizes) {
    return new ProposalLimits(
        sizes.requestBytes(),
        waiting,
        Math.max(waitingBytes, sizes.waitingBytes()),
        backlogBytes,
        backlogAge,
        requestTimeout,
        leaderLossWindow);
  }

  /// Returns these limits with another number of waiting commands.
  public ProposalLimits withWaiting(int commands) {
    return new ProposalLimits(
        requestBytes,
        commands,
        waitingBytes,
        backlogBytes,
        backlogAge,
        requestTimeout,
        leaderLossWindow);
  }

  /// Returns the limit for commands of this priority, including the reserve if they may use it.
  static long bound(long limit, Priority priority) {
    return switch (priority) {
      case ORDINARY -> limit;
      case RESERVED -> limit + Math.max(1, limit / RESERVE_DIVISOR);
    };
  }
}
