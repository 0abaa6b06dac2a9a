package io.kvorum.server.recovery.replacement;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.ClusterState;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// A log, as its last entry and the state after it. Immutable, so disks and their copies share it.
final class SimulatedLog {
  final @Nullable SimulatedLog previous;
  final EntryId id;
  final Command command;
  final State state;
  final TermHistory history;
  final Set<MemberId> voters;

  /// Equal only for logs with the same commands.
  final long hash;

  /// @param cluster which bootstrap, restore or forced recovery this is, or 0 before its first
  ///   commit. Only the oracles read it
  /// @param writes a bit for each client write
  record State(
      long cluster, Incarnation incarnation, Membership membership, long writes, boolean hasAlarm) {
    State withWrite(long bit) {
      return new State(
          cluster, incarnation, membership, hasAlarm ? writes : writes | bit, hasAlarm);
    }

    State withAlarm(boolean isActive) {
      return new State(cluster, incarnation, membership, writes, isActive);
    }

    State withMembership(Membership.Builder next) {
      return new State(cluster, incarnation, next.build(), writes, hasAlarm);
    }

    State withIncarnation(Incarnation next) {
      return new State(next.id(), next, membership, writes, hasAlarm);
    }

    Optional<Member> member(MemberId member) {
      return membership.getMembersList().stream()
          .filter(it -> it.getId() == member.value())
          .findFirst();
    }

    State update(MemberId member, UnaryOperator<Member.Builder> change) {
      return member(member)
          .map(old ->
              withMembership(
                  membership.toBuilder()
                      .setMembers(
                          membership.getMembersList().indexOf(old), change.apply(old.toBuilder()))))
          .orElse(this);
    }

    State add(Member.Builder member) {
      return withMembership(membership.toBuilder().addMembers(member));
    }

    State remove(MemberId member) {
      return member(member)
          .map(old ->
              withMembership(
                  membership.toBuilder()
                      .removeMembers(membership.getMembersList().indexOf(old))
                      .addRemoved(old.getId())))
          .orElse(this);
    }

    boolean isRemoved(MemberId member) {
      return ClusterState.isRemoved(membership, member);
    }
  }

  /// @param number unique within a run, or 0 for a leader's first entry
  record Command(long number, UnaryOperator<State> effect) {
    static final Command NO_OP = new Command(0, state -> state);
  }

  /// Creates the log of a new directory.
  SimulatedLog(EntryId id, long origin, Membership membership, long writes) {
    this(
        null,
        id,
        Command.NO_OP,
        new State(0, new Incarnation(origin, 0), membership, writes, false),
        TermHistory.startingAt(id));
  }

  private SimulatedLog(
      @Nullable SimulatedLog previous,
      EntryId id,
      Command command,
      State state,
      TermHistory history) {
    this.previous = previous;
    this.id = id;
    this.command = command;
    this.state = state;
    this.history = history;
    this.hash =
        (previous == null ? state.incarnation().origin() : previous.hash) * 0x9e3779b97f4a7c15L
            + command.number() * 1009
            + id.term();
    this.voters =
        previous != null
                && previous.previous != null
                && previous.state.membership().equals(state.membership())
            ? previous.voters
            : ClusterState.toConfiguration(
                    id.index() == 0 ? List.of() : state.membership().getMembersList())
                .voters();
  }

  long index() {
    return id.index();
  }

  SimulatedLog append(long term, Command next) {
    ByteString payload =
        next.number() == 0
            ? ByteString.EMPTY
            : ByteString.copyFromUtf8(Long.toString(next.number()));
    Entry entry = new Entry(new EntryId(term, index() + 1), EntryKind.NORMAL, payload);
    return new SimulatedLog(
        this, entry.id(), next, next.effect().apply(state), history.append(entry));
  }

  /// Appends the entries of `leader` beyond this log's end, whether or not the earlier ones are
  /// really the same.
  SimulatedLog extendFrom(SimulatedLog leader) {
    if (leader.index() <= index()) {
      return this;
    }
    return leader.startsWith(this)
        ? leader
        : extendFrom(requireNonNull(leader.previous)).append(leader.id.term(), leader.command);
  }

  /// Returns the prefix that ends at `index`, or as close to it as there is one.
  SimulatedLog upTo(long index) {
    SimulatedLog log = this;
    while (log.index() > index && log.previous != null) {
      log = log.previous;
    }
    return log;
  }

  /// What Raft can tell.
  boolean contains(EntryId entry) {
    return upTo(entry.index()).id.equals(entry);
  }

  /// The truth.
  boolean startsWith(SimulatedLog prefix) {
    return upTo(prefix.index()).hash == prefix.hash;
  }
}
