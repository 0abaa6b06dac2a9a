package io.kvorum.server.health.metrics;

import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.snapshot.SnapshotTransferListener;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Metrics for snapshot transfers in both directions. Thread-safe.
final class SnapshotMetrics implements SnapshotTransferListener {
  private final Meters meters;
  private final PeerLabels labels = new PeerLabels();
  private final Map<String, AtomicInteger> inFlight = new ConcurrentHashMap<>();
  private final Timer saveTimer;

  SnapshotMetrics(Meters meters) {
    this.meters = meters;
    this.saveTimer =
        meters.histogram(
            "etcd_snap_db_save_total_duration_seconds",
            "Time to durably save a received snapshot, in seconds.",
            Meters.exponentialBuckets(Duration.ofMillis(100), 10));
  }

  /// A transfer direction, which determines the metric names and the peer label.
  private enum Direction {
    SEND("To"),
    RECEIVE("From");

    private final String peerLabel;

    Direction(String peerLabel) {
      this.peerLabel = peerLabel;
    }

    private String metricName(String suffix) {
      return switch (this) {
        case SEND -> "etcd_network_snapshot_send_" + suffix;
        case RECEIVE -> "etcd_network_snapshot_receive_" + suffix;
      };
    }
  }

  @Override
  public void onSendStarted(MemberId peer) {
    inFlight(Direction.SEND, peer).incrementAndGet();
  }

  @Override
  public void onSendFinished(MemberId peer, Delivery delivery, long nanos) {
    recordTransfer(Direction.SEND, peer, delivery, nanos);
  }

  @Override
  public void onReceiveStarted(MemberId peer) {
    inFlight(Direction.RECEIVE, peer).incrementAndGet();
  }

  @Override
  public void onReceiveFinished(MemberId peer, Delivery delivery, long nanos) {
    recordTransfer(Direction.RECEIVE, peer, delivery, nanos);
    if (delivery == Delivery.DELIVERED) {
      saveTimer.record(nanos, TimeUnit.NANOSECONDS);
    }
  }

  private void recordTransfer(Direction direction, MemberId peer, Delivery delivery, long nanos) {
    inFlight(direction, peer).decrementAndGet();
    String label = direction.peerLabel;
    switch (delivery) {
      case DELIVERED -> {
        meters
            .counter(
                direction.metricName("success"),
                "Successful snapshot transfers.",
                label,
                labels.of(peer))
            .increment();
        Timer durationTimer =
            meters.histogram(
                direction.metricName("total_duration_seconds"),
                "Duration of snapshot transfers in seconds.",
                Meters.exponentialBuckets(Duration.ofMillis(100), 10),
                label,
                labels.of(peer));
        durationTimer.record(nanos, TimeUnit.NANOSECONDS);
      }
      case FAILED ->
          meters
              .counter(
                  direction.metricName("failures"),
                  "Failed snapshot transfers.",
                  label,
                  labels.of(peer))
              .increment();
    }
  }

  private AtomicInteger inFlight(Direction direction, MemberId peer) {
    String name = direction.metricName("inflights_total");
    return inFlight.computeIfAbsent(
        name + labels.of(peer),
        key -> {
          AtomicInteger count = new AtomicInteger();
          meters.gauge(
              name,
              "Snapshot transfers in flight.",
              count::get,
              direction.peerLabel,
              labels.of(peer));
          return count;
        });
  }
}
