package io.kvorum.raft.peer;

import io.kvorum.invariant.Invariant;
import java.time.Duration;

/// The limits of the transport.
///
/// @param frameBytes longest frame; a longer one closes the connection, a longer message is sent in
///   parts
/// @param messageBytes longest message; above the longest entry that any member may have accepted
/// @param queueMessages messages that wait for one peer; further ones are dropped
/// @param queueBytes encoded bytes that wait for one peer, beyond which further messages are
///   dropped. The last message may exceed the limit, so that every message fits an empty queue
/// @param inFlightBytes encoded bytes that were written to one connection and not yet taken by the
///   kernel; a heartbeat has to wait for no more than these
/// @param halfOpen incoming connections whose handshake was not accepted yet; beyond it, the oldest
///   one of the address that has the most is closed
/// @param handshake longest time to send or answer a handshake, and to answer an invitation for a
///   snapshot
/// @param firstRetry wait after the first failed attempt to connect; doubles up to `lastRetry`
/// @param unanswered longest time for which the peer's kernel may leave data unacknowledged (epoll
///   only)
/// @param snapshotIdle longest time without progress on the connection of a snapshot; includes the
///   time in which the receiver syncs and checks the files at the end
/// @param snapshotConnections incoming connections for snapshots, of which one is served; further
///   ones are closed
public record PeerLimits(
    int frameBytes,
    int messageBytes,
    int queueMessages,
    long queueBytes,
    int inFlightBytes,
    int halfOpen,
    Duration handshake,
    Duration firstRetry,
    Duration lastRetry,
    Duration unanswered,
    Duration snapshotIdle,
    int snapshotConnections) {
  /// Every version reads frames of this length; messages up to it are sent whole.
  private static final int STANDARD_FRAME_BYTES = 16 << 20;

  /// Room for a chunk, or for the longest list of files.
  private static final int SNAPSHOT_FRAME_BYTES = 2 << 20;

  public PeerLimits {
    Invariant.check(
        frameBytes >= 1024 && frameBytes <= 1 << 28,
        "%d bytes are no usable limit for a frame",
        frameBytes);
    Invariant.check(
        messageBytes >= frameBytes,
        "the limit for messages, %d bytes, is below that for frames, %d bytes",
        messageBytes,
        frameBytes);
    Invariant.check(
        queueMessages > 0 && queueBytes > 0, "the limits of the queue must be above zero");
    Invariant.check(inFlightBytes >= 1024, "%d bytes in flight are too few", inFlightBytes);
    Invariant.check(halfOpen > 0, "at least one half-open connection must be allowed");
    Invariant.check(
        handshake.isPositive() && unanswered.isPositive(), "every timeout must be above zero");
    Invariant.check(
        snapshotIdle.isPositive() && snapshotConnections > 0,
        "at least one snapshot must be allowed, and time for it");
    Invariant.check(
        firstRetry.isPositive() && lastRetry.compareTo(firstRetry) >= 0,
        "the last wait before a retry, %2$s, is below the first, %1$s",
        firstRetry,
        lastRetry);
  }

  /// The longest frame on a snapshot connection.
  int snapshotFrameBytes() {
    return Math.min(frameBytes, SNAPSHOT_FRAME_BYTES);
  }

  /// Limits for networks of at least some Mbit/s.
  ///
  /// @param messageBytes as in [PeerLimits]
  public static PeerLimits standard(int messageBytes) {
    return new PeerLimits(
        STANDARD_FRAME_BYTES,
        Math.max(STANDARD_FRAME_BYTES, messageBytes),
        4096,
        32L << 20,
        512 << 10,
        64,
        Duration.ofSeconds(5),
        Duration.ofMillis(20),
        Duration.ofSeconds(3),
        Duration.ofSeconds(10),
        Duration.ofSeconds(60),
        4);
  }
}
