package io.kvorum.server.bootstrap;

/// A new member cannot find or join its cluster. The message says why, in etcd's words where it has
/// them.
public final class DiscoveryFailure extends Exception {
  DiscoveryFailure(String message) {
    super(message);
  }

  DiscoveryFailure(String message, Throwable cause) {
    super(message, cause);
  }
}
