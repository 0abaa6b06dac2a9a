package io.kvorum.server.lifecycle;

/// Stops a running member whose data directory turns out to be stale.
public final class DirectoryRejectedException extends RuntimeException {
  public DirectoryRejectedException() {
    super("the peers have rejected the data directory, and no longer need it");
  }
}
