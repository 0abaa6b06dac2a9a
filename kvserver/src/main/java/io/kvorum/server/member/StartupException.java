package io.kvorum.server.member;

import io.kvorum.common.ErrorMessages;
import io.kvorum.server.lifecycle.FailureKind;
import io.kvorum.server.member.bootstrap.DiscoveryException;
import java.util.Optional;

/// Thrown when a server cannot start because of its environment: for example, a port is in use, the
/// data directory is locked or corrupt, or the cluster rejects the member. The message says what is
/// wrong and, where possible, how to fix it.
public final class StartupException extends Exception {
  public StartupException(String message) {
    super(message);
  }

  public StartupException(Throwable cause) {
    super(ErrorMessages.of(cause), cause);
  }

  public StartupException(String message, Throwable cause) {
    super(message, cause);
  }

  /// Returns whether the member failed to discover or join its cluster.
  public boolean isDiscoveryFailure() {
    return getCause() instanceof DiscoveryException;
  }

  /// Returns what an operator should do if the log or the store is corrupt or inaccessible.
  public Optional<String> remedy() {
    FailureKind kind = FailureKind.of(this);
    return kind == FailureKind.IO_ERROR ? Optional.empty() : kind.remedy();
  }
}
