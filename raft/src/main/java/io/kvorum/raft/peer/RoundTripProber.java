package io.kvorum.raft.peer;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Measures round-trip time by pinging a connected peer once per second. Only the reply to the
/// latest ping is counted. Confined to the link's event loop.
final class RoundTripProber {
  /// Negligible overhead, yet enough samples for a histogram that is scraped every few minutes.
  private static final long INTERVAL_MILLIS = 1_000;

  private final EventLoop loop;
  private final LongConsumer sender;
  private final LongConsumer roundTripListener;
  private @Nullable ScheduledFuture<?> pingTask;
  private long pingId;
  private long sentNanos;
  private boolean isAwaitingPong;

  /// @param firstPingId must not collide with ping IDs from earlier incarnations, whose replies may
  ///   still arrive
  /// @param sender sends a ping with the given ID
  /// @param roundTripListener receives each round-trip time in nanoseconds
  RoundTripProber(
      EventLoop loop, long firstPingId, LongConsumer sender, LongConsumer roundTripListener) {
    this.loop = loop;
    this.pingId = firstPingId;
    this.sender = sender;
    this.roundTripListener = roundTripListener;
  }

  /// Starts pinging when the peer connects.
  void start() {
    stop();
    pingTask = loop.scheduleAtFixedRate(this::ping, 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  /// Stops pinging when the peer disconnects.
  void stop() {
    isAwaitingPong = false;
    if (pingTask != null) {
      pingTask.cancel(false);
    }
  }

  private void ping() {
    pingId++;
    sentNanos = loop.ticker().nanoTime();
    isAwaitingPong = true;
    sender.accept(pingId);
  }

  /// Handles the reply to a ping.
  void onPong(long pongId) {
    if (isAwaitingPong && pongId == pingId) {
      isAwaitingPong = false;
      roundTripListener.accept(loop.ticker().nanoTime() - sentNanos);
    }
  }
}
