package io.kvorum.server;

import io.kvorum.raft.Entry;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.ProposalRefusal;
import io.kvorum.raft.Ready.SnapshotWanted;
import io.kvorum.raft.SnapshotMarker;
import io.kvorum.raft.node.RaftListener;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.membership.LeadershipMoves;
import io.kvorum.server.metrics.ServerMetrics;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Dispatches Raft node events to the member's components. Runs on the `raft` thread and never
/// blocks.
final class RaftEvents implements RaftListener {
  private static final Logger log = LoggerFactory.getLogger(RaftEvents.class);

  private final Replica replica;
  private final LeadershipMoves moves;
  private final ServerMetrics metrics;
  private final Lifetime lifetime;

  /// @param moves notified of leader changes
  RaftEvents(Replica replica, LeadershipMoves moves, ServerMetrics metrics, Lifetime lifetime) {
    this.replica = replica;
    this.moves = moves;
    this.metrics = metrics;
    this.lifetime = lifetime;
  }

  @Override
  public void committed(List<Entry> entries) {
    replica.applier().committed(entries);
  }

  @Override
  public void install(SnapshotMarker marker) {
    replica.applier().install(marker);
  }

  @Override
  public void snapshotWanted(SnapshotWanted wanted) {
    replica.snapshots().sender().wanted(wanted);
  }

  @Override
  public void snapshotOffered(Envelope offer) {
    replica.snapshots().sender().offer(offer);
  }

  @Override
  public void readIndexReady(long token, long index) {
    replica.reads().readIndexReady(token, index);
  }

  @Override
  public void readIndexAborted(long token) {
    replica.reads().readIndexAborted(token);
  }

  @Override
  public void proposalRefused(long token, ProposalRefusal refusal) {
    if (!replica.leaderChanges().refused(token, refusal)) {
      replica.proposals().refused(token, refusal);
    }
  }

  @Override
  public void statusChanged(RaftStatus status) {
    log.atInfo()
        .addKeyValue("role", status.role())
        .addKeyValue("term", status.term())
        .addKeyValue("leader", status.leader().map(Object::toString).orElse("none"))
        .log("raft status changed");
    replica.applier().statusChanged(status);
    replica.proposals().leaderChanged(status.leader());
    replica.reads().leaderChanged(status.leader());
    moves.statusChanged(status);
    if (status.leader().isPresent()) {
      metrics.leaderChanged();
    }
  }

  @Override
  public void heartbeatDelayed(long nanos) {
    if (replica.clusterState().membership().getMembersCount() > 1) {
      metrics.heartbeatDelayed();
      log.atWarn()
          .addKeyValue("exceeded-duration", Duration.ofNanos(nanos))
          .log(
              "leader failed to send out heartbeat on time; the machine is overloaded or was"
                  + " paused");
    }
  }

  @Override
  public void failed(Throwable cause) {
    lifetime.fail(cause);
  }
}
