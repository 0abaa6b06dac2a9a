package io.kvorum.raft.snapshot;

import java.io.IOException;

/// A blocking connection that carries a single snapshot. Not thread-safe, except for [#close].
public interface SnapshotConnection extends AutoCloseable {
  /// Sends a message, blocking under backpressure. The caller can reuse a chunk's buffer after this
  /// returns.
  ///
  /// @throws IOException if the connection has failed or is closed, or the send times out; the
  ///   message may or may not have been delivered
  void send(SnapshotMessage message) throws IOException;

  /// Waits for the next message.
  ///
  /// @throws java.net.SocketTimeoutException if none has arrived; the connection remains usable
  /// @throws IOException if the connection has failed or is closed, or the message is invalid
  SnapshotMessage receive() throws IOException;

  /// Closes the connection, unblocking any pending send or receive. Does not block.
  @Override
  void close();
}
