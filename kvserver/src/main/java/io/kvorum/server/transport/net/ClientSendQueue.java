package io.kvorum.server.transport.net;

/// Estimates how long requests wait in a client for the flow-control window (decision 13). Headers
/// need no window, so they arrive that much earlier than their message.
///
/// A message can also be late for reasons of its own. It was not queued if that of a later call has
/// overtaken it, or if the one before it was on time. Confined to the connection's event loop.
final class ClientSendQueue {
  private long lastMessageNanos;
  private long lastWaitNanos;

  ClientSendQueue(long nowNanos) {
    this.lastMessageNanos = nowNanos;
  }

  /// Records that a call's first message has begun, and returns how long it was queued.
  long onMessage(long headersNanos, long nowNanos) {
    long previousWaitNanos = lastWaitNanos;
    lastWaitNanos =
        Math.min(nowNanos - headersNanos, previousWaitNanos + nowNanos - lastMessageNanos);
    lastMessageNanos = nowNanos;
    return Math.min(previousWaitNanos, lastWaitNanos);
  }
}
