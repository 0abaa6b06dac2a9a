package io.kvorum.raft.peer;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Measures round-trip time by pinging a connected peer once per second. Only the reply to the
/// latest ping is measured. Confined to the link's event loop.
///
/// It also detects a connection that stays open but delivers nothing (decision 5). The timeout is
/// counted in pings, so that a pause of this process does not expire it. On a slow link, pings and
/// replies can wait behind a large frame. A member that receives bytes but no ping for an interval
/// therefore does not count that interval, and sends an unsolicited reply.
final class RoundTripProber {
  /// Negligible overhead, yet enough samples for a histogram that is scraped every few minutes.
  private static final long INTERVAL_MILLIS = 1_000;

  /// The ID in an unsolicited reply. No ping has it.
  static final long UNSOLICITED_ID = 0;

  /// The link that is probed.
  interface Link {
    void sendPing(long pingId);

    void sendPong(long pingId);

    void onRoundTrip(long nanos);

    /// Called when too many consecutive pings were not answered.
    void onUnresponsive();
  }

  private final EventLoop loop;
  private final int maxUnansweredPings;
  private final Link link;
  private @Nullable ScheduledFuture<?> pingTask;
  private long pingId;
  private long sentNanos;
  private boolean isAwaitingPong;
  private int unansweredPings;
  private boolean hasReceivedBytes; // in the current interval
  private boolean hasReceivedPing; // in the current interval

  /// @param firstPingId must not collide with ping IDs from earlier incarnations, whose replies may
  ///   still arrive
  RoundTripProber(EventLoop loop, long firstPingId, int maxUnansweredPings, Link link) {
    this.loop = loop;
    this.pingId = firstPingId;
    this.maxUnansweredPings = maxUnansweredPings;
    this.link = link;
  }

  /// Starts pinging when the peer connects.
  void start() {
    stop();
    unansweredPings = 0;
    hasReceivedPing = true; // no interval has passed in which one was due
    pingTask = loop.scheduleWithFixedDelay(this::tick, 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  /// Stops pinging when the peer disconnects.
  void stop() {
    isAwaitingPong = false;
    if (pingTask != null) {
      pingTask.cancel(false);
    }
  }

  private void tick() {
    boolean isPeerBacklogged = hasReceivedBytes && !hasReceivedPing;
    hasReceivedBytes = false;
    hasReceivedPing = false;
    if (isPeerBacklogged) {
      link.sendPong(UNSOLICITED_ID);
    } else if (unansweredPings++ >= maxUnansweredPings) {
      link.onUnresponsive();
      return;
    }
    pingId++;
    sentNanos = loop.ticker().nanoTime();
    isAwaitingPong = true;
    link.sendPing(pingId);
  }

  /// Notes that bytes have arrived from the peer, even if they do not complete a message.
  void onBytesReceived() {
    hasReceivedBytes = true;
  }

  /// Replies to a ping from the peer.
  void onPing(long peerPingId) {
    hasReceivedPing = true;
    link.sendPong(peerPingId);
  }

  /// Handles a reply. Even a late one shows that the connection delivers.
  void onPong(long pongId) {
    unansweredPings = 0;
    if (isAwaitingPong && pongId == pingId) {
      isAwaitingPong = false;
      link.onRoundTrip(loop.ticker().nanoTime() - sentNanos);
    }
  }
}
