package io.kvorum.server.lifecycle;

import io.kvorum.server.lifecycle.LifecycleEvent.CheckStarted;
import io.kvorum.server.lifecycle.LifecycleEvent.DirectoryChanged;
import io.kvorum.server.lifecycle.LifecycleEvent.DirectoryEmpty;
import io.kvorum.server.lifecycle.LifecycleEvent.DirectoryStale;
import io.kvorum.server.lifecycle.LifecycleEvent.MemberFailed;
import io.kvorum.server.lifecycle.LifecycleEvent.MemberRemoved;
import io.kvorum.server.lifecycle.LifecycleEvent.QuarantineLimitReached;
import io.kvorum.server.lifecycle.LifecycleEvent.RaftProgress;
import io.kvorum.server.lifecycle.LifecycleEvent.Ready;
import io.kvorum.server.lifecycle.LifecycleEvent.Recovered;
import io.kvorum.server.lifecycle.LifecycleEvent.RepairLimitReached;
import io.kvorum.server.lifecycle.LifecycleEvent.StepStarted;
import io.kvorum.server.lifecycle.LifecycleEvent.StopRequested;
import io.kvorum.server.lifecycle.LifecycleEvent.WarmUpStarted;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/// What a server is doing, and therefore what it serves (spec/operations.md §2.5). [#next] is the
/// only source of transitions; the package's comment draws them.
public sealed interface ServerState {
  /// Returns the state in which a server starts, and to which it returns after a recovery.
  static ServerState initial() {
    return new Checking("its data directory");
  }

  /// It is opening or verifying its data.
  record Checking(String detail) implements ServerState {
    /// Begins the detail of a step that depends on no peer, and ends by itself.
    public static final String OWN_DATA = "its own data";
  }

  /// Its data directory is empty, and it is forming a cluster or joining one.
  record Bootstrapping(String detail) implements ServerState {}

  /// Raft is running, but the member has yet to apply everything that the cluster has committed.
  ///
  /// @param leaderSeenNanos when it last had a leader, or else entered this state
  record CatchingUp(RaftProgress progress, long leaderSeenNanos) implements ServerState {}

  /// It has had no leader for an election timeout, and has not served clients since it started.
  record WaitingForQuorum(RaftProgress progress) implements ServerState {}

  /// Too many voters reject its data directory, for these reasons.
  record Rejected(List<String> reasons) implements ServerState {}

  /// It could serve, but leaves the clients to the other members until the JIT has compiled its
  /// request paths (decision 36).
  record WarmingUp() implements ServerState {}

  /// It serves clients. It remains in this state if it loses its quorum, as etcd does.
  record Serving() implements ServerState {}

  /// It is replacing its damaged store with a snapshot (decision 19).
  ///
  /// @param isAtLimit whether it has been repaired too often to be repaired again
  record Repairing(String detail, boolean isAtLimit) implements ServerState {}

  /// Its data directory is stale, and it is having itself replaced (decision 16).
  ///
  /// @param isAtLimit whether it waits for an operator to remove a quarantined copy
  record Replacing(String detail, boolean isAtLimit) implements ServerState {}

  /// It has been removed from its cluster, and waits to be closed.
  record Removed() implements ServerState {}

  /// It has failed with no way to recover, and waits to be closed.
  record Failed(FailureKind kind) implements ServerState {}

  /// It is being closed.
  ///
  /// @param wasServing whether it goes on serving calls while it drains them
  record Stopping(boolean wasServing) implements ServerState {}

  /// Returns the state after `event`. An event that does not apply to this state is ignored,
  /// because it can come from a thread that has not yet seen an earlier transition. A pure
  /// function.
  default ServerState next(LifecycleEvent event) {
    if (this instanceof Stopping || (this instanceof Failed && !(event instanceof StopRequested))) {
      return this;
    }
    return switch (event) {
      case StepStarted(var detail) -> withDetail(detail);
      case DirectoryEmpty() ->
          this instanceof Checking || this instanceof Replacing ? new Bootstrapping("") : this;
      case DirectoryStale() -> this instanceof Checking ? new Replacing("", false) : this;
      case DirectoryChanged() -> this instanceof Removed ? this : initial();
      case RaftProgress progress -> isStarting() ? observe(progress) : this;
      case CheckStarted(var detail) -> isStarting() ? new Checking(detail) : this;
      case WarmUpStarted() -> isStarting() ? new WarmingUp() : this;
      case Ready() -> isStarting() || this instanceof WarmingUp ? new Serving() : this;
      case MemberFailed failure -> afterFailure(failure);
      case RepairLimitReached(var detail) ->
          this instanceof Repairing ? new Repairing(detail, true) : this;
      case QuarantineLimitReached(var detail) ->
          this instanceof Checking || this instanceof Replacing
              ? new Replacing(detail, true)
              : this;
      case Recovered() -> this instanceof Repairing || this instanceof Replacing ? initial() : this;
      case MemberRemoved() -> new Removed();
      case StopRequested() -> new Stopping(this instanceof Serving);
    };
  }

  private boolean isStarting() {
    return this instanceof Checking
        || this instanceof Bootstrapping
        || this instanceof CatchingUp
        || this instanceof WaitingForQuorum
        || this instanceof Rejected;
  }

  private ServerState withDetail(String detail) {
    if (this instanceof Checking) {
      return new Checking(detail);
    }
    if (this instanceof Bootstrapping) {
      return new Bootstrapping(detail);
    }
    if (this instanceof Replacing) {
      return new Replacing(detail, false);
    }
    return this instanceof Repairing ? new Repairing(detail, false) : this;
  }

  /// An ordinary restart finds its leader within an election timeout, and so never counts as
  /// waiting for a quorum.
  private ServerState observe(RaftProgress progress) {
    if (progress.rejection().isPresent()) {
      return progress.rejection().get();
    }
    if (!progress.hasLeader() && this instanceof WaitingForQuorum) {
      return new WaitingForQuorum(progress);
    }
    if (!progress.hasLeader() && this instanceof CatchingUp(var earlier, long seenNanos)) {
      return progress.nowNanos() - seenNanos >= progress.electionTimeout().toNanos()
          ? new WaitingForQuorum(progress)
          : new CatchingUp(progress, seenNanos);
    }
    return new CatchingUp(progress, progress.nowNanos());
  }

  /// A recovery that fails is not tried again, but a repair can find that the log is damaged too,
  /// or that the peers reject the directory.
  private ServerState afterFailure(MemberFailed failure) {
    if (!(this instanceof Replacing || this instanceof Removed)) {
      if (failure.kind().isDamage() && failure.canRepair() && !(this instanceof Repairing)) {
        return new Repairing("", false);
      }
      if (failure.kind().isStale() && failure.canReplace()) {
        return new Replacing("", false);
      }
    }
    return new Failed(failure.kind());
  }

  /// Returns whether the server accepts all calls.
  default boolean isServing() {
    return this instanceof Serving || (this instanceof Stopping(var wasServing) && wasServing);
  }

  /// Returns the state's name in metrics and in health reports, such as `waiting_for_quorum`.
  default String name() {
    return nameOf(getClass());
  }

  /// Returns the names of all states.
  static List<String> names() {
    return Stream.of(ServerState.class.getPermittedSubclasses()).map(ServerState::nameOf).toList();
  }

  private static String nameOf(Class<?> state) {
    return state.getSimpleName().replaceAll("(?<=.)(?=[A-Z])", "_").toLowerCase(Locale.ROOT);
  }

  /// Completes the sentence "The member is ...". Anyone may read it, so it has nothing from the
  /// store.
  default String description() {
    return switch (this) {
      case Checking(var detail) -> "checking " + detail;
      case Bootstrapping(var detail) -> join("forming or joining a cluster", detail);
      case CatchingUp(var progress, long seenNanos) ->
          "catching up with its cluster: " + progress.summary();
      case WaitingForQuorum(var progress) ->
          "waiting for a quorum: " + progress.summary() + progress.obstacles();
      case Rejected(var reasons) ->
          "rejected by its peers: " + String.join("; ", reasons) + "; " + Remedies.CHOOSE_DATA;
      case WarmingUp() -> "warming up, while the other members serve the clients";
      case Serving() -> "serving";
      case Repairing(var detail, var isAtLimit) -> join("repairing its damaged store", detail);
      case Replacing(var detail, var isAtLimit) ->
          join("replacing itself, because its data directory is stale", detail);
      case Removed() -> "removed from its cluster";
      case Failed(var kind) -> "stopped by a failure; see its log";
      case Stopping(var wasServing) -> "stopping";
    };
  }

  /// Returns the [#description] without advice. It is meant for `doctor`, which sees all members
  /// and gives its own.
  default String diagnosis() {
    return description()
        .replace("; " + Remedies.CHOOSE_DATA, "")
        .replace("; " + Remedies.RECOVER_QUORUM, "");
  }

  private static String join(String summary, String detail) {
    return detail.isEmpty() ? summary : summary + ": " + detail;
  }
}
