package io.kvorum.mvcc.watch;

import java.util.List;
import java.util.Optional;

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

  /// The events of a message that is about to be sent.
  ///
  /// @param bytes their serialized size
  record Batch(List<EncodedEvent> events, boolean withPrevKv, long lastRevision, long bytes) {}

  /// Tries to reserve capacity for the next message. Called only while the sink is ready. After
  /// returning false, the sink is not ready until capacity is available.
  default boolean tryReserve(Batch batch) {
    return true;
  }

  /// Like [#tryReserve], for reading a large revision in chunks. Returns the action that releases
  /// the capacity, or empty if there is none.
  ///
  /// @param heapBytes the most that the chunks take at a time
  default Optional<Runnable> tryReserveChunks(long heapBytes) {
    return Optional.of(() -> {});
  }

  /// Sends a message. Messages reach the client in call order. Responses to requests are sent even
  /// if the sink is not ready, so it must stop reading requests in that state.
  void send(WatchMessage message);
}
