package io.kvorum.mvcc.watch;

/// Receives the messages of a stream. This is the transport of one client stream, on the stream's
/// event loop.
public interface WatchSink {

  /// Whether the transport accepts more without queueing it. When this changes from false to true,
  /// [WatchStream#ready()] must be called.
  boolean isReady();

  /// Makes room for the next message, whose events have this many bytes. Only a sink that is ready
  /// is asked. If it returns false, it is not ready until there is room.
  default boolean makeRoom(long eventBytes) {
    return true;
  }

  /// Sends one message. Messages reach the client in the order of these calls. Answers to requests
  /// are sent even if the sink is not ready, so no requests must be read while it is not.
  void send(WatchMessage message);
}
