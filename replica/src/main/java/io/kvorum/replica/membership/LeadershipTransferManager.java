package io.kvorum.replica.membership;

import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.LeaderOperations;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.peer.PeerConnectionTracker;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Transfers leadership to another member and reports the outcome (thesis §3.10).
///
/// Thread-safe.
public final class LeadershipTransferManager {
  private static final Logger log = LoggerFactory.getLogger(LeadershipTransferManager.class);

  private final MemberId self;
  private final LeaderOperations raft;
  private final Supplier<ClusterState> cluster;
  private final PeerConnectionTracker connections;
  private final Duration timeout;
  private final AtomicLong lastToken =
      new AtomicLong(); // negative, so as not to collide with proposal tokens
  private final List<Transfer> pending = new CopyOnWriteArrayList<>();
  private volatile Optional<Request> latestRequest = Optional.empty();

  /// @param timeout the timeout for a transfer
  public LeadershipTransferManager(
      MemberId self,
      LeaderOperations raft,
      Supplier<ClusterState> cluster,
      PeerConnectionTracker connections,
      Duration timeout) {
    this.self = self;
    this.raft = raft;
    this.cluster = cluster;
    this.connections = connections;
    this.timeout = timeout;
  }

  /// The outcome of a transfer.
  public enum Outcome {
    /// The target is now the leader.
    SUCCEEDED,
    /// This member is not the leader.
    NOT_LEADER,
    /// The target is not a voting member.
    INVALID_TRANSFEREE,
    /// The target did not become leader in time. This member may still be the leader.
    TIMED_OUT
  }

  /// An operator's choice of a leader, and the term in which it leads if the transfer succeeds.
  public record Request(MemberId target, long term) {}

  private record Transfer(MemberId target, CompletableFuture<Outcome> outcome) {}

  /// Transfers leadership to `target`. The future may complete on any thread.
  public CompletableFuture<Outcome> transferTo(MemberId target) {
    if (raft.status().role() != RoleKind.LEADER) {
      return CompletableFuture.completedFuture(Outcome.NOT_LEADER);
    }
    if (!voters().contains(target)) {
      return CompletableFuture.completedFuture(Outcome.INVALID_TRANSFEREE);
    }
    if (target.equals(self)) {
      return CompletableFuture.completedFuture(Outcome.SUCCEEDED);
    }
    Transfer transfer = new Transfer(target, new CompletableFuture<>());
    pending.add(transfer);
    var unused = transfer.outcome().whenComplete((result, failure) -> pending.remove(transfer));
    transfer
        .outcome()
        .completeOnTimeout(Outcome.TIMED_OUT, timeout.toMillis(), TimeUnit.MILLISECONDS);
    if (!raft.transferLeadership(lastToken.decrementAndGet(), target)) {
      transfer.outcome().complete(Outcome.TIMED_OUT);
    }
    onStatusChange(raft.status());
    return transfer.outcome();
  }

  /// Like [#transferTo], on behalf of an operator, whose choice overrides leader priorities for a
  /// while (decision 6).
  public CompletableFuture<Outcome> moveLeader(MemberId target) {
    RaftStatus status = raft.status();
    if (status.role() == RoleKind.LEADER && !target.equals(self)) {
      latestRequest = Optional.of(new Request(target, status.term() + 1));
    }
    return transferTo(target);
  }

  /// Returns the latest [#moveLeader] request that this member has received as the leader.
  public Optional<Request> latestRequest() {
    return latestRequest;
  }

  /// Returns whether a transfer that this member has started awaits its outcome.
  public boolean isPending() {
    return !pending.isEmpty();
  }

  /// Asks the leader to transfer leadership to this member (raft-L6). The request can be dropped
  /// without notice, and it is safe to repeat.
  public void requestLeadership() {
    var unused = raft.transferLeadership(lastToken.decrementAndGet(), self);
  }

  /// Completes the transfers whose target is now the leader. Called on the `peer` thread on every
  /// status change.
  public void onStatusChange(RaftStatus status) {
    for (Transfer transfer : pending) {
      if (status.leader().equals(Optional.of(transfer.target()))) {
        transfer.outcome().complete(Outcome.SUCCEEDED);
      }
    }
  }

  /// Transfers leadership before shutdown so that the cluster does not have to wait for an election
  /// timeout. Blocks until the transfer finishes. Returns immediately if this member is not the
  /// leader or no other voter is eligible.
  ///
  /// @param rank the voter with the highest rank is preferred
  public void transferBeforeShutdown(ToIntFunction<MemberId> rank, Duration electionTimeout) {
    Optional<MemberId> transferee = pickTransferee(rank);
    if (transferee.isEmpty()) {
      return;
    }
    log.atInfo().addKeyValue("transferee", transferee.get()).log("leadership transfer starting");
    Outcome outcome =
        transferTo(transferee.get())
            .completeOnTimeout(
                Outcome.TIMED_OUT,
                electionTimeout.toMillis(), // Raft aborts the transfer after this long (raft-L4)
                TimeUnit.MILLISECONDS)
            .join();
    log.atInfo().addKeyValue("outcome", outcome).log("leadership transfer finished");
  }

  /// Returns the highest-ranked, and then longest-connected, voter whose disk is not stalled, or
  /// empty if there is none or this member is not the leader.
  private Optional<MemberId> pickTransferee(ToIntFunction<MemberId> rank) {
    if (raft.status().role() != RoleKind.LEADER) {
      return Optional.empty();
    }
    return voters().stream()
        .filter(member -> connections.uptime(member).isPresent())
        .filter(member -> !raft.isDiskStalled(member))
        .max(
            Comparator.comparingInt(rank)
                .thenComparing(member -> connections.uptime(member).orElse(Duration.ZERO)));
  }

  private List<MemberId> voters() {
    return List.copyOf(
        ClusterState.toConfiguration(cluster.get().membership().getMembersList()).voters());
  }
}
