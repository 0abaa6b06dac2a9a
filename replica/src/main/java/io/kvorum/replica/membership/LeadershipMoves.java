package io.kvorum.replica.membership;

import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.Leadership;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.peer.Connections;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Transfers leadership to another member and reports the outcome (thesis §3.10).
///
/// Thread-safe.
public final class LeadershipMoves {
  private static final Logger log = LoggerFactory.getLogger(LeadershipMoves.class);

  /// The number of heartbeat intervals to keep rejecting late proposals after a leadership
  /// transfer.
  private static final int LATECOMER_HEARTBEATS = 5;

  private final MemberId self;
  private final Leadership raft;
  private final Supplier<ClusterState> cluster;
  private final Connections connections;
  private final Duration patience;
  private final AtomicLong lastToken =
      new AtomicLong(); // negative, so as not to collide with proposal tokens
  private final List<Move> open = new CopyOnWriteArrayList<>();

  /// @param patience the timeout for a transfer
  public LeadershipMoves(
      MemberId self,
      Leadership raft,
      Supplier<ClusterState> cluster,
      Connections connections,
      Duration patience) {
    this.self = self;
    this.raft = raft;
    this.cluster = cluster;
    this.connections = connections;
    this.patience = patience;
  }

  /// The outcome of a transfer.
  public enum Outcome {
    /// The target is now the leader.
    DONE,
    /// This member is not the leader.
    NOT_LEADER,
    /// The target is not a voting member.
    BAD_TARGET,
    /// The target did not become leader in time. This member may still be the leader.
    TIMED_OUT
  }

  private record Move(MemberId target, CompletableFuture<Outcome> outcome) {}

  /// Transfers leadership to `target`. The future may complete on any thread.
  public CompletableFuture<Outcome> moveTo(MemberId target) {
    if (raft.status().role() != RoleKind.LEADER) {
      return CompletableFuture.completedFuture(Outcome.NOT_LEADER);
    }
    if (!voters().contains(target)) {
      return CompletableFuture.completedFuture(Outcome.BAD_TARGET);
    }
    if (target.equals(self)) {
      return CompletableFuture.completedFuture(Outcome.DONE);
    }
    Move move = new Move(target, new CompletableFuture<>());
    open.add(move);
    var unused = move.outcome().whenComplete((result, failure) -> open.remove(move));
    move.outcome().completeOnTimeout(Outcome.TIMED_OUT, patience.toMillis(), TimeUnit.MILLISECONDS);
    if (!raft.transferLeadership(lastToken.decrementAndGet(), target)) {
      move.outcome().complete(Outcome.TIMED_OUT);
    }
    statusChanged(raft.status());
    return move.outcome();
  }

  /// Completes the transfers whose target is now the leader. Called on the `raft` thread on every
  /// status change.
  public void statusChanged(RaftStatus status) {
    for (Move move : open) {
      if (status.leader().equals(Optional.of(move.target()))) {
        move.outcome().complete(Outcome.DONE);
      }
    }
  }

  /// Transfers leadership before shutdown so that the cluster does not have to wait for an election
  /// timeout. Blocks until the transfer finishes. Returns immediately if this member is not the
  /// leader or no other voter is eligible.
  public void handOver(Duration electionTimeout, Duration heartbeatInterval) {
    Optional<MemberId> successor = successor();
    if (successor.isEmpty()) {
      return;
    }
    log.atInfo().addKeyValue("transferee", successor.get()).log("leadership transfer starting");
    Outcome outcome =
        moveTo(successor.get())
            .completeOnTimeout(
                Outcome.TIMED_OUT,
                electionTimeout.toMillis(), // Raft aborts the transfer after this long (raft-L4)
                TimeUnit.MILLISECONDS)
            .join();
    log.atInfo().addKeyValue("outcome", outcome).log("leadership transfer finished");
    refuseLatecomers(heartbeatInterval);
  }

  /// Delays shutdown by a few heartbeats. Followers keep forwarding proposals here until they learn
  /// of the new leader. Rejecting those proposals lets followers retry them safely; if this member
  /// had already exited, their outcome would be unknown.
  private static void refuseLatecomers(Duration heartbeat) {
    try {
      Thread.sleep(heartbeat.multipliedBy(LATECOMER_HEARTBEATS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Returns the longest-connected voter whose disk is not stalled, or empty if there is none or
  /// this member is not the leader.
  private Optional<MemberId> successor() {
    if (raft.status().role() != RoleKind.LEADER) {
      return Optional.empty();
    }
    return voters().stream()
        .filter(member -> connections.upTime(member).isPresent())
        .filter(member -> !raft.isDiskStalled(member))
        .max(
            (a, b) ->
                connections
                    .upTime(a)
                    .orElse(Duration.ZERO)
                    .compareTo(connections.upTime(b).orElse(Duration.ZERO)));
  }

  private List<MemberId> voters() {
    return List.copyOf(ClusterState.votersOf(cluster.get().membership().getMembersList()).voters());
  }
}
