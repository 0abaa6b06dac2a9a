package io.kvorum.replica.proposal;

import io.kvorum.replica.limits.RequestSizes;
import java.time.Duration;

/// The limits on a single proposal. How many are pending is up to those who submit them.
///
/// @param maxRequestBytes the maximum command size (`max-request-bytes`), measured as etcd would
///   encode it
/// @param requestTimeout how long a command waits for its outcome, unless the applier stalls
/// @param leaderLossWindow the window before an election, two election timeouts long. If a command
///   submitted in this window times out, the timeout is attributed to the election
public record ProposalLimits(
    int maxRequestBytes, Duration requestTimeout, Duration leaderLossWindow) {
  /// Returns the defaults for an election timeout: 1.5 MiB per command, and a request timeout of 5
  /// s plus two election timeouts.
  public static ProposalLimits of(Duration electionTimeout) {
    Duration window = electionTimeout.plus(electionTimeout);
    return new ProposalLimits(1_572_864, Duration.ofSeconds(5).plus(window), window);
  }

  /// Returns a copy with the given request sizes.
  public ProposalLimits withSizes(RequestSizes sizes) {
    return new ProposalLimits(sizes.requestBytes(), requestTimeout, leaderLossWindow);
  }
}
