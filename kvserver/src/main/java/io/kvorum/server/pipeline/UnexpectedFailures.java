package io.kvorum.server.pipeline;

import io.grpc.Status;
import io.kvorum.common.InvariantViolationException;
import io.kvorum.mvcc.rocks.HistoryGapException;
import io.kvorum.mvcc.rocks.StorageException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides whether an unexpected exception in a call fails only that call (spec/api.md §4).
///
/// Parsing, reading and formatting change no state, so a bug in them has damaged nothing. Only the
/// `apply` thread writes to the store, and every exception there is fatal.
public final class UnexpectedFailures {
  private static final Logger log = LoggerFactory.getLogger(UnexpectedFailures.class);

  public static final Status STATUS =
      Status.INTERNAL.withDescription("kvorum: the call failed unexpectedly; see the member's log");

  private UnexpectedFailures() {}

  /// Logs `failure` and returns the status for its call. Rethrows it instead if it is a storage
  /// error or a violated invariant, after which the member cannot be trusted to continue.
  public static Status toStatus(Throwable failure) {
    if (failure instanceof StorageException
        || failure instanceof HistoryGapException
        || failure instanceof InvariantViolationException) {
      throw (RuntimeException) failure;
    }
    log.atError().setCause(failure).log("call failed unexpectedly");
    return STATUS;
  }
}
