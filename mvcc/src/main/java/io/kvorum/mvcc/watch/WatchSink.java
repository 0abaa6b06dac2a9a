package io.kvorum.mvcc.watch;

/// The transport for one client stream. All methods are called on the stream's event loop.
public interface WatchSink {
  /// Whose share of the event loop a stream uses (decision 13).
  ///
  /// @param tenant equal for all connections of one user or address
  record Owner(String tenant, long connectionId) {}

  /// Returns the owner, which by default is the member itself. Called once.
  default Owner owner() {
    return new Owner("member", 0);
  }

  /// Returns whether the transport can accept more messages without buffering.
  /// [WatchStream#onReady()] must be called whenever this changes from false to true.
  boolean isReady();

  /// Returns the serialized size up to which the sink takes events as a list. It gets larger
  /// batches as [WatchMessage.ChunkedEvents], as it does those of a revision that is too large to
  /// buffer.
  default long maxListBytes() {
    return Long.MAX_VALUE;
  }

  /// Sends a message. Messages reach the client in call order. Responses to requests are sent even
  /// if the sink is not ready, so it must stop reading requests in that state.
  void send(WatchMessage message);
}
