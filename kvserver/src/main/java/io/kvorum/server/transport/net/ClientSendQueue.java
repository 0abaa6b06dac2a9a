package io.kvorum.server.transport.net;

/// Estimates how long requests wait in a client for the flow-control window (decision 13). Headers
/// need no window, so they arrive that much earlier than their message.
///
/// A message can also be late for reasons of its own. It was not queued if that of a later call has
/// overtaken it, or if hardly any data has arrived since its headers. Confined to the connection's
/// event loop.
final class ClientSendQueue {
  private static final int MIN_QUEUE_BYTES = 16 << 10;

  private long newestHeadersNanos; // of the calls whose message has begun
  private long receivedBytes;

  ClientSendQueue(long nowNanos) {
    this.newestHeadersNanos = nowNanos;
  }

  void onData(int bytes) {
    receivedBytes += bytes;
  }

  long receivedBytes() {
    return receivedBytes;
  }

  /// Records that a call's first message has begun, and returns how long it was queued.
  long onMessage(long headersNanos, long bytesBeforeHeaders, long nowNanos) {
    newestHeadersNanos += Math.max(0, headersNanos - newestHeadersNanos);
    return receivedBytes - bytesBeforeHeaders < MIN_QUEUE_BYTES ? 0 : nowNanos - newestHeadersNanos;
  }
}
