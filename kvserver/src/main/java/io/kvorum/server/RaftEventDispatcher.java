package io.kvorum.server;

import io.kvorum.raft.Entry;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.Ready.SnapshotRequest;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.node.RaftListener;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.membership.LeadershipTransferManager;
import io.kvorum.server.metrics.ServerMetrics;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Dispatches Raft node events to the member's components. Runs on the `raft` thread and never
/// blocks.
final class RaftEventDispatcher implements RaftListener {
  private static final Logger log = LoggerFactory.getLogger(RaftEventDispatcher.class);

  /// Shorter delays are routine on a busy machine, even if the heartbeat interval is shorter still.
  private static final Duration MIN_LOGGED_HEARTBEAT_DELAY = Duration.ofMillis(100);

  private final Replica replica;
  private final LeadershipTransferManager transfers;
  private final ServerMetrics metrics;
  private final Lifecycle lifecycle;

  /// @param transfers notified of leader changes
  RaftEventDispatcher(
      Replica replica,
      LeadershipTransferManager transfers,
      ServerMetrics metrics,
      Lifecycle lifecycle) {
    this.replica = replica;
    this.transfers = transfers;
    this.metrics = metrics;
    this.lifecycle = lifecycle;
  }

  @Override
  public void onCommitted(List<Entry> entries) {
    replica.applier().onCommitted(entries);
  }

  @Override
  public void onInstallSnapshot(SnapshotMetadata marker) {
    replica.applier().install(marker);
  }

  @Override
  public void onSnapshotRequested(SnapshotRequest request) {
    replica.snapshots().sender().requestSnapshot(request);
  }

  @Override
  public void onSnapshotOffered(Envelope offer) {
    replica.snapshots().sender().offer(offer);
  }

  @Override
  public void onReadIndexReady(long token, long index) {
    replica.reads().onReadIndex(token, index);
  }

  @Override
  public void onReadIndexAborted(long token) {
    replica.reads().onReadIndexAborted(token);
  }

  @Override
  public void onProposalRejected(long token, ProposalRejection rejection) {
    if (!replica.memberChangeProposer().onRejected(token, rejection)) {
      replica.proposals().onRejected(token, rejection);
    }
  }

  @Override
  public void onStatusChanged(RaftStatus status) {
    log.atInfo()
        .addKeyValue("role", status.role())
        .addKeyValue("term", status.term())
        .addKeyValue("leader", status.leader().map(Object::toString).orElse("none"))
        .log("raft status changed");
    replica.applier().onStatusChanged(status);
    replica.proposals().onLeaderChanged(status.leader());
    replica.reads().onLeaderChanged(status.leader());
    transfers.onStatusChange(status);
    metrics.health().recordLeader(status.term(), status.leader());
    if (status.leader().isPresent()) {
      metrics.recordLeaderChange();
    }
  }

  @Override
  public void onHeartbeatDelayed(long nanos) {
    if (replica.clusterState().membership().getMembersCount() <= 1) {
      return;
    }
    metrics.recordDelayedHeartbeat();
    if (nanos >= MIN_LOGGED_HEARTBEAT_DELAY.toNanos()) {
      log.atWarn()
          .addKeyValue("exceeded-duration", Duration.ofNanos(nanos))
          .log(
              "leader failed to send out heartbeat on time; the machine is overloaded or was"
                  + " paused");
    }
  }

  @Override
  public void onFailure(Throwable cause) {
    lifecycle.fail(cause);
  }
}
