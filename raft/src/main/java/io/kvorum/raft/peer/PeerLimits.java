package io.kvorum.raft.peer;

import io.kvorum.common.Invariant;
import java.time.Duration;

/// Limits and timeouts for the peer transport.
///
/// @param frameBytes the maximum frame size; a larger inbound frame closes the connection
/// @param messageBytes the maximum message size; must exceed the largest entry that any member
///   could have accepted
/// @param queueMessages the maximum number of messages queued per peer; further messages are
///   dropped
/// @param queueBytes the maximum encoded bytes queued per peer; further messages are dropped. The
///   last message can exceed the limit, so an empty queue accepts a message of any size
/// @param inFlightBytes the maximum bytes written to a connection but not yet accepted by the
///   kernel, and the size above which a message is fragmented. A heartbeat waits for at most about
///   three times as much
/// @param pendingHandshakes the maximum number of inbound connections without a completed
///   handshake; above it, the oldest connection from the busiest source address is closed
/// @param handshakeTimeout the timeout for sending or replying to a handshake, and for opening a
///   requested reverse snapshot connection
/// @param initialBackoff the backoff after the first failed connection attempt; doubles up to
///   `maxBackoff`
/// @param tcpUserTimeout how long sent data can remain unacknowledged (`TCP_USER_TIMEOUT`, epoll
///   only)
/// @param unansweredPings the number of consecutive unanswered pings, sent one per second, that
///   closes a connection
/// @param snapshotIdleTimeout the idle timeout for a snapshot connection. A sender that awaits a
///   response then only checks that the receiver is still connected
/// @param snapshotConnections the maximum number of inbound snapshot connections, of which one is
///   served at a time; further connections are closed
public record PeerLimits(
    int frameBytes,
    int messageBytes,
    int queueMessages,
    long queueBytes,
    int inFlightBytes,
    int pendingHandshakes,
    Duration handshakeTimeout,
    Duration initialBackoff,
    Duration maxBackoff,
    Duration tcpUserTimeout,
    int unansweredPings,
    Duration snapshotIdleTimeout,
    int snapshotConnections) {
  /// The frame size that all versions accept.
  private static final int DEFAULT_FRAME_BYTES = 16 << 20;

  /// Large enough for a chunk or the longest file list.
  private static final int MAX_SNAPSHOT_FRAME_BYTES = 2 << 20;

  public PeerLimits {
    Invariant.check(
        frameBytes >= 1024 && frameBytes <= 1 << 28,
        "frame size limit %d is out of range",
        frameBytes);
    Invariant.check(
        messageBytes >= frameBytes,
        "message size limit %d is below the frame size limit %d",
        messageBytes,
        frameBytes);
    Invariant.check(queueMessages > 0 && queueBytes > 0, "queue limits must be positive");
    Invariant.check(
        inFlightBytes >= 1024 && inFlightBytes <= frameBytes,
        "in-flight limit of %d bytes is out of range",
        inFlightBytes);
    Invariant.check(unansweredPings > 0, "unanswered ping limit must be positive");
    Invariant.check(pendingHandshakes > 0, "pending handshake limit must be positive");
    Invariant.check(
        handshakeTimeout.isPositive() && tcpUserTimeout.isPositive(),
        "all timeouts must be positive");
    Invariant.check(
        snapshotIdleTimeout.isPositive() && snapshotConnections > 0,
        "snapshot idle timeout and connection limit must be positive");
    Invariant.check(
        initialBackoff.isPositive() && maxBackoff.compareTo(initialBackoff) >= 0,
        "max backoff %2$s is below the initial backoff %1$s",
        initialBackoff,
        maxBackoff);
  }

  /// The maximum frame size on a snapshot connection.
  int snapshotFrameBytes() {
    return Math.min(frameBytes, MAX_SNAPSHOT_FRAME_BYTES);
  }

  /// Returns the default limits, suitable for links of 1 Mbit/s or more.
  ///
  /// @param messageBytes see [PeerLimits]
  public static PeerLimits defaults(int messageBytes) {
    return new PeerLimits(
        DEFAULT_FRAME_BYTES,
        Math.max(DEFAULT_FRAME_BYTES, messageBytes),
        4096,
        32L << 20,
        32 << 10,
        64,
        Duration.ofSeconds(5),
        Duration.ofMillis(20),
        Duration.ofSeconds(3),
        Duration.ofSeconds(10),
        20,
        Duration.ofSeconds(60),
        4);
  }
}
