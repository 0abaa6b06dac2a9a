package io.kvorum.server;

import io.kvorum.invariant.ErrorMessages;
import io.kvorum.replica.data.DataFailure;
import io.kvorum.server.bootstrap.DiscoveryFailure;

/// Thrown when a server cannot start because of its environment: for example, a port is in use, the
/// data directory is locked or corrupt, or the cluster rejects the member. The message says what is
/// wrong and, where possible, how to fix it.
public final class StartFailure extends Exception {
  StartFailure(String message) {
    super(message);
  }

  StartFailure(Throwable cause) {
    super(ErrorMessages.of(cause), cause);
  }

  StartFailure(String message, Throwable cause) {
    super(message, cause);
  }

  /// Returns whether the member failed to discover or join its cluster.
  public boolean isDiscoveryFailure() {
    return getCause() instanceof DataFailure bootstrap
        && bootstrap.getCause() instanceof DiscoveryFailure;
  }
}
