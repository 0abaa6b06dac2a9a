package io.kvorum.replica.proposal;

/// Carries a [ProposalFailure], for example to fail the future of [ProposalTracker#propose].
public final class ProposalException extends Exception {
  private final transient ProposalFailure failure;

  public ProposalException(ProposalFailure failure) {
    super(
        failure.description(),
        null,
        /* enableSuppression= */ false,
        /* writableStackTrace= */ false);
    this.failure = failure;
  }

  public ProposalFailure failure() {
    return failure;
  }
}
