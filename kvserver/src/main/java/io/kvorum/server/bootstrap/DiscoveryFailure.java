package io.kvorum.server.bootstrap;

/// Thrown when a new member cannot find or join its cluster. Uses etcd's message where there is
/// one.
public final class DiscoveryFailure extends Exception {
  DiscoveryFailure(String message) {
    super(message);
  }

  DiscoveryFailure(String message, Throwable cause) {
    super(message, cause);
  }
}
