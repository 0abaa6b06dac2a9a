package io.kvorum.server.member.bootstrap;

import io.kvorum.replica.data.DataDirectoryException;

/// Thrown when a new member cannot find or join its cluster. Uses etcd's message where there is
/// one.
public final class DiscoveryException extends DataDirectoryException {
  DiscoveryException(String message) {
    super(message);
  }

  DiscoveryException(String message, Throwable cause) {
    super(message, cause);
  }
}
