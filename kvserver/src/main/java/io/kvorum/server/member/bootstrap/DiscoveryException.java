package io.kvorum.server.member.bootstrap;

/// Thrown when a new member cannot find or join its cluster. Uses etcd's message where there is
/// one.
final class DiscoveryException extends Exception {
  DiscoveryException(String message) {
    super(message);
  }

  DiscoveryException(String message, Throwable cause) {
    super(message, cause);
  }
}
