package io.kvorum.server.transport.net;

import io.netty.util.AttributeKey;
import java.time.Duration;
import java.util.function.LongSupplier;

/// Estimates how long a connection's requests wait in its socket buffers (decision 13).
///
/// gRPC starts a call's timeout when the server reads it, so it cannot tell that the client is
/// about to give up. While there is a backlog, the server therefore sends HTTP/2 pings. Their
/// acknowledgments wait in the same buffers as the requests.
///
/// Confined to the connection's event loop.
final class SocketBacklog {
  static final AttributeKey<SocketBacklog> KEY = AttributeKey.valueOf(SocketBacklog.class, "key");

  /// The payload of the pings, which tells them apart from gRPC's own.
  static final long PING = 0x6261636b6c6f67L;

  /// A backlog is not measured before it is this old, or more often than this.
  private static final long PING_INTERVAL_NANOS = Duration.ofMillis(100).toNanos();

  private final LongSupplier nanoClock;
  private boolean exists;
  private long startNanos;
  private boolean isPingOutstanding;
  private long pingNanos;
  private long roundTripNanos;

  SocketBacklog(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /// Records a read from the socket. One that does not fill its buffer ends the backlog.
  void onRead(boolean hasFilledBuffer) {
    if (hasFilledBuffer && !exists) {
      startNanos = nanoClock.getAsLong();
      roundTripNanos = 0;
    }
    exists = hasFilledBuffer;
  }

  /// Returns whether the caller must send a [#PING] now.
  boolean tryStartPing() {
    if (!exists || isPingOutstanding) {
      return false;
    }
    long nowNanos = nanoClock.getAsLong();
    if (nowNanos - startNanos >= PING_INTERVAL_NANOS
        && (roundTripNanos == 0 || nowNanos - pingNanos >= PING_INTERVAL_NANOS)) {
      isPingOutstanding = true;
      pingNanos = nowNanos;
    }
    return isPingOutstanding;
  }

  void onPingAcknowledged() {
    if (isPingOutstanding) {
      isPingOutstanding = false;
      roundTripNanos = sincePingNanos();
    }
  }

  /// Returns how long the bytes that are being read have waited. It is never more than the age of
  /// the backlog, so a slow network or a paused client does not count.
  long delayNanos() {
    if (!exists) {
      return 0;
    }
    return isPingOutstanding ? Math.max(roundTripNanos, sincePingNanos()) : roundTripNanos;
  }

  private long sincePingNanos() {
    long nowNanos = nanoClock.getAsLong();
    return Math.min(nowNanos - pingNanos, nowNanos - startNanos);
  }
}
