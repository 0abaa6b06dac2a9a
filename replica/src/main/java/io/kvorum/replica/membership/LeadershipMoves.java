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

/// Hands the leadership to another member, and reports when that member leads (thesis §3.10).
///
/// Safe for any thread.
public final class LeadershipMoves {
  private static final Logger log = LoggerFactory.getLogger(LeadershipMoves.class);

  /// For how many heartbeats this member refuses late proposals after it has handed over the
  /// leadership.
  private static final int LATECOMER_HEARTBEATS = 5;

  private final MemberId self;
  private final Leadership raft;
  private final Supplier<ClusterState> cluster;
  private final Connections connections;
  private final Duration patience;
  private final AtomicLong lastToken = new AtomicLong(); // negative, unlike the tokens of proposals
  private final List<Move> open = new CopyOnWriteArrayList<>();

  /// @param patience the time after which a requested move has failed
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

  /// How a move has ended.
  public enum Outcome {
    /// The target leads.
    DONE,
    /// This member does not lead, so it cannot hand over the leadership.
    NOT_LEADER,
    /// The target is not a voter of the cluster.
    BAD_TARGET,
    /// The target did not become the leader in time. This member may still lead.
    TIMED_OUT
  }

  private record Move(MemberId target, CompletableFuture<Outcome> outcome) {}

  /// Hands the leadership to `target`. Any thread may complete the result.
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

  /// Completes the moves whose target leads according to `status`. The thread `raft` calls it
  /// whenever the status changes.
  public void statusChanged(RaftStatus status) {
    for (Move move : open) {
      if (status.leader().equals(Optional.of(move.target()))) {
        move.outcome().complete(Outcome.DONE);
      }
    }
  }

  /// Hands over the leadership before the member stops, so that the others need not wait for an
  /// election timeout. Returns when the move has ended, or at once if this member does not lead or
  /// no other voter is eligible.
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
                electionTimeout.toMillis(), // Raft itself gives up then (raft-L4)
                TimeUnit.MILLISECONDS)
            .join();
    log.atInfo().addKeyValue("outcome", outcome).log("leadership transfer finished");
    refuseLatecomers(heartbeatInterval);
  }

  /// Keeps this member running for a few more heartbeats. The other members send it their proposals
  /// until they learn of the new leader. While it runs, it refuses them, and they are proposed
  /// again to the new leader. If it had stopped, nobody could tell the client whether its request
  /// was done.
  private static void refuseLatecomers(Duration heartbeat) {
    try {
      Thread.sleep(heartbeat.multipliedBy(LATECOMER_HEARTBEATS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Returns the voter that has been connected for longest, among those whose disk is not stalled;
  /// empty if there is none or this member does not lead.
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
