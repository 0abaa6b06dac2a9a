package io.kvorum.server.service.watch;

/// Writes the events of one message directly to a watch call's stream, as fast as the client reads
/// them. Nothing else may be sent on the call until it finishes. Confined to the call's event loop.
sealed interface EventSender permits SharedEventSender, LargeRevisionSender {
  void start();

  /// Releases the events after the call has closed. If the server has closed it, the transport
  /// keeps what is being written until the client has read that, so its memory stays reserved until
  /// then.
  void abort();
}
