package io.kvorum.embedded.runtime;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.kvorum.common.ErrorMessages;
import io.kvorum.embedded.EmbeddedException;
import io.kvorum.raft.RoleKind;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.ServerAdmin;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;

/// Queries and changes a cluster through its members in this JVM, without a client. Methods that
/// wait throw [EmbeddedException] if they time out, and [IllegalStateException] if the cluster is
/// closed in the meantime.
///
/// Thread-safe.
final class ClusterAdmin {
  private final List<MemberSupervisor> members;
  private volatile boolean isClosed;

  ClusterAdmin(List<MemberSupervisor> members) {
    this.members = List.copyOf(members);
  }

  List<MemberSupervisor> members() {
    return members;
  }

  /// Returns the servers of the members that are serving clients and are not isolated.
  private List<ServerAdmin> reachableServers() {
    return members.stream()
        .filter(MemberSupervisor::isReachable)
        .flatMap(member -> member.server().stream())
        .toList();
  }

  /// Waits until every running member is serving clients, except for those that are isolated.
  ///
  /// @param started the members whose failure to start ends the wait
  void awaitServing(List<MemberSupervisor> started, WaitDeadline deadline) {
    List<CompletableFuture<ServerAdmin>> starts =
        members.stream()
            .filter(member -> member.isReachable() || started.contains(member))
            .flatMap(member -> member.runner().stream())
            .map(ServerRunner::serving)
            .toList();
    CompletableFuture<Void> all = allOf(starts);
    for (CompletableFuture<ServerAdmin> start : starts) {
      // The others might wait forever for a member that has failed.
      var unused = start.handle((server, e) -> e != null && all.completeExceptionally(e));
    }
    try {
      deadline.await(all);
    } catch (ExecutionException e) {
      // Rethrown with the caller's stack trace.
      Throwable failure = requireNonNull(e.getCause());
      throw new EmbeddedException(requireNonNull(failure.getMessage()), failure);
    }
  }

  /// Waits until a member that has joined is a voter. A learner rejects most requests.
  void awaitPromotion(MemberSupervisor member) {
    WaitDeadline deadline = WaitDeadline.never(member.spec().name() + " to become a voter");
    while (true) {
      ServerAdmin server =
          member
              .server()
              .orElseThrow(() -> new EmbeddedException(member.spec().name() + " failed to join"));
      if (!server.clusterState().isLearner(server.status().self())) {
        return;
      }
      deadline.backOff("it has not caught up");
    }
  }

  /// Returns the leader. A member that is isolated, or whose term is behind another member's, does
  /// not count, even if it has not noticed yet.
  Optional<MemberSupervisor> leader() {
    long term =
        reachableServers().stream().mapToLong(server -> server.status().term()).max().orElse(0);
    return members.stream()
        .filter(MemberSupervisor::isReachable)
        .filter(member ->
            member
                .server()
                .map(ServerAdmin::status)
                .filter(status -> status.role() == RoleKind.LEADER && status.term() >= term)
                .isPresent())
        .findFirst();
  }

  /// Waits for a leader that a quorum has confirmed.
  MemberSupervisor awaitLeader() {
    WaitDeadline deadline = WaitDeadline.start("a leader");
    while (true) {
      checkOpen();
      Optional<MemberSupervisor> leader = leader();
      if (leader.isPresent() && isConfirmedLeader(leader.get(), deadline)) {
        return leader.get();
      }
      deadline.backOff(describeMembers());
    }
  }

  /// Makes `member` the leader, wherever the current one runs. Raft drops a request that it cannot
  /// carry out right away, so the request is repeated.
  void transferLeadership(MemberSupervisor member) {
    checkOpen();
    if (!member.isReachable()) {
      String state = member.isRunning() ? "isolated" : "not running";
      throw new IllegalStateException(
          member.spec().name() + " cannot become the leader, because it is " + state);
    }
    WaitDeadline deadline = WaitDeadline.start(member.spec().name() + " to become the leader");
    while (!isConfirmedLeader(member, deadline)) {
      checkOpen();
      member.server().ifPresent(ServerAdmin::requestLeadership);
      deadline.backOff(describeMembers());
    }
  }

  private boolean isConfirmedLeader(MemberSupervisor member, WaitDeadline deadline) {
    Optional<ServerAdmin> server = member.server();
    if (server.isEmpty() || !leader().equals(Optional.of(member))) {
      return false;
    }
    try {
      deadline.await(server.get().readBarrier());
      return leader().equals(Optional.of(member));
    } catch (ExecutionException e) {
      return false;
    }
  }

  /// Enables authentication with the user `root`, unless it is already enabled.
  void enableAuth(ByteString rootPasswordHash) {
    update("authentication to be enabled", server -> AuthPlans.enable(server, rootPasswordHash));
  }

  /// Changes the replicated state, and returns once all reachable members have applied the change.
  ///
  /// @param goal completes the phrase "waiting for"
  /// @param plan returns the commands that a server's current state calls for. If any of them is
  ///   rejected or has an unknown outcome, it is called again with the state at that time
  /// @return a server that has applied the change
  @CanIgnoreReturnValue
  ServerAdmin update(String goal, Function<ServerAdmin, List<LogCommand.Builder>> plan) {
    WaitDeadline deadline = WaitDeadline.start(goal);
    while (true) {
      ServerAdmin server = awaitCaughtUp(deadline);
      Optional<String> error = apply(server, plan.apply(server), deadline);
      if (error.isEmpty()) {
        return awaitCaughtUp(deadline);
      }
      deadline.backOff(error.get());
    }
  }

  /// Proposes the commands in order, and returns why one of them did not succeed, if any.
  private static Optional<String> apply(
      ServerAdmin server, List<LogCommand.Builder> commands, WaitDeadline deadline) {
    List<CompletableFuture<ApplyResult>> results = commands.stream().map(server::propose).toList();
    try {
      deadline.await(allOf(results));
    } catch (ExecutionException e) {
      return Optional.of(ErrorMessages.of(e));
    }
    return results.stream()
        .map(CompletableFuture::join)
        .filter(ApplyResult.Rejected.class::isInstance)
        .map(Object::toString)
        .findFirst();
  }

  /// Waits until all reachable members have applied everything that is committed, and returns one
  /// of them, preferably the leader.
  ServerAdmin awaitCaughtUp(WaitDeadline deadline) {
    while (true) {
      checkOpen();
      List<ServerAdmin> servers = reachableServers();
      if (!servers.isEmpty() && catchUp(servers, deadline)) {
        return servers.stream()
            .filter(server -> server.status().role() == RoleKind.LEADER)
            .findFirst()
            .orElse(servers.getFirst());
      }
      deadline.backOff(describeMembers());
    }
  }

  private static boolean catchUp(List<ServerAdmin> servers, WaitDeadline deadline) {
    try {
      deadline.await(allOf(servers.stream().map(ServerAdmin::readBarrier).toList()));
      return true;
    } catch (ExecutionException e) {
      return false;
    }
  }

  private static CompletableFuture<Void> allOf(List<? extends CompletableFuture<?>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
  }

  private String describeMembers() {
    long reachable = members.stream().filter(MemberSupervisor::isReachable).count();
    return reachable
        + " of "
        + members.size()
        + " members in this JVM are running and not isolated";
  }

  /// Makes [#checkOpen] throw from now on.
  void markClosed() {
    isClosed = true;
  }

  boolean isOpen() {
    return !isClosed;
  }

  void checkOpen() {
    if (isClosed) {
      throw new IllegalStateException("the cluster has been closed");
    }
  }
}
