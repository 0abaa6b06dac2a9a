package io.kvorum.server.health.metrics;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerListener;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// Per-peer network metrics. As in etcd, a member's series outlive its removal, and
/// [KnownPeerMetrics] identifies the current members. Thread-safe.
final class PeerMetrics implements PeerListener {
  private static final Duration MIN_RTT_BUCKET = Duration.ofNanos(100_000);
  private static final int ROUND_TRIP_BUCKETS = 16;

  private final Meters meters;
  private final MemberId self;
  private final PeerLabels labels = new PeerLabels();
  private final Map<String, PeerSeries> peers = new ConcurrentHashMap<>();

  /// @param self the local member
  PeerMetrics(Meters meters, MemberId self) {
    this.meters = meters;
    this.self = self;
  }

  /// The series for one peer, which are registered together.
  private static final class PeerSeries {
    final Counter sentBytes;
    final Counter receivedBytes;
    final Counter sentFailures;
    final Counter receivedFailures;
    final Counter disconnections;
    final Timer roundTrips;

    // Written by the peer event loop.
    private final Set<Direction> connectedDirections = EnumSet.noneOf(Direction.class);
    volatile boolean isActive;

    PeerSeries(Meters meters, String self, String peer) {
      sentBytes =
          meters.counter("etcd_network_peer_sent_bytes_total", "Bytes sent to a peer.", "To", peer);
      receivedBytes =
          meters.counter(
              "etcd_network_peer_received_bytes_total",
              "Bytes received from a peer.",
              "From",
              peer);
      sentFailures =
          meters.counter(
              "etcd_network_peer_sent_failures_total",
              "Messages to a peer that were dropped.",
              "To",
              peer);
      receivedFailures =
          meters.counter(
              "etcd_network_peer_received_failures_total",
              "Messages from a peer that were dropped.",
              "From",
              peer);
      disconnections =
          meters.counter(
              "etcd_network_disconnected_peers_total",
              "Total number of peer disconnections.",
              "Local",
              self,
              "Remote",
              peer);
      roundTrips =
          meters.histogram(
              "etcd_network_peer_round_trip_time_seconds",
              "Round-trip time to a peer in seconds.",
              Meters.exponentialBuckets(MIN_RTT_BUCKET, ROUND_TRIP_BUCKETS),
              "To",
              peer);
      meters.gauge(
          "etcd_network_active_peers",
          "1 while a peer is connected in both directions.",
          () -> isActive ? 1 : 0,
          "Local",
          self,
          "Remote",
          peer);
    }

    void connectedDirections(Direction direction) {
      connectedDirections.add(direction);
      isActive = connectedDirections.size() == Direction.values().length;
    }

    void markDisconnected(Direction direction) {
      connectedDirections.remove(direction);
      if (isActive) {
        isActive = false;
        disconnections.increment();
      }
    }
  }

  private PeerSeries seriesFor(MemberId peer) {
    return peers.computeIfAbsent(
        labels.of(peer), label -> new PeerSeries(meters, self.toString(), label));
  }

  @Override
  public void onConnected(MemberId peer, Direction direction) {
    seriesFor(peer).connectedDirections(direction);
  }

  @Override
  public void onDisconnected(MemberId peer, Direction direction) {
    seriesFor(peer).markDisconnected(direction);
  }

  @Override
  public void onBytesSent(MemberId peer, long bytes) {
    seriesFor(peer).sentBytes.increment((double) bytes);
  }

  @Override
  public void onBytesReceived(MemberId peer, long bytes) {
    seriesFor(peer).receivedBytes.increment((double) bytes);
  }

  @Override
  public void onRoundTrip(MemberId peer, long nanos) {
    seriesFor(peer).roundTrips.record(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void onOutgoingDropped(MemberId peer) {
    seriesFor(peer).sentFailures.increment();
  }

  @Override
  public void onIncomingDropped(MemberId peer) {
    seriesFor(peer).receivedFailures.increment();
  }
}
