package io.kvorum.raft;

import io.kvorum.raft.RaftMessage.ReadIndexRequest;
import io.kvorum.raft.RaftMessage.TermProbe;
import io.kvorum.raft.RaftMessage.UnconfirmedReadIndex;
import io.kvorum.raft.Ready.ReadIndexResult;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.Quorum;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// A follower's read index requests that are awaiting a response (raft-RI6, raft-RI10).
///
/// A read index is the leader's commit index, once a quorum has shown that it was still in the
/// leader's term after the read began. If the leader collected that quorum, the read would take two
/// round trips. So the follower probes the other voters while its request is on the way:
///
/// ```
///            ┌── ReadIndexRequest ──▶ leader ── UnconfirmedReadIndex ──┐
/// follower ──┤                                                         ├──▶ three of five
///            └── TermProbe ─────────▶ voter ─── TermProbeReply ────────┘
/// ```
///
/// The leader still runs its own round, in case the follower cannot reach the others. The first
/// confirmation wins.
final class ForwardedReads {
  /// By token, oldest first.
  private final SequencedMap<Long, Confirmation> pending = new LinkedHashMap<>();

  /// What is known about one read so far.
  private static final class Confirmation {
    /// The members that were in this term after the read began.
    final Set<MemberId> witnesses = new TreeSet<>();

    @Nullable UnconfirmedReadIndex fromLeader;
  }

  /// Requests a read index from `leader`. At the limit of pending reads, this aborts the oldest,
  /// whose response was probably lost.
  void start(MemberState state, MemberId leader, long token) {
    if (pending.size() >= state.options().limits().pendingReads()) {
      complete(state, new ReadIndexResult.Aborted(pending.firstEntry().getKey()));
    }
    Confirmation confirmation = new Confirmation();
    confirmation.witnesses.add(state.self());
    pending.put(token, confirmation);
    state.send(leader, new ReadIndexRequest(token));
    if (!state.isQuorumWith(leader)) {
      for (MemberId member : state.configuration().members()) {
        if (state.configuration().isVoter(member)
            && !member.equals(leader)
            && !member.equals(state.self())) {
          state.send(member, new TermProbe(token));
        }
      }
    }
  }

  void onUnconfirmedIndex(MemberState state, MemberId leader, UnconfirmedReadIndex message) {
    Confirmation confirmation = pending.get(message.token());
    if (confirmation != null) {
      confirmation.fromLeader = message;
      addWitness(state, leader, message.token());
    }
  }

  /// Records that `member` was in this term after the read began. The quorum is counted by the
  /// leader's configuration, because a follower's can be several changes old.
  void addWitness(MemberState state, MemberId member, long token) {
    Confirmation confirmation = pending.get(token);
    if (confirmation == null) {
      return;
    }
    confirmation.witnesses.add(member);
    UnconfirmedReadIndex fromLeader = confirmation.fromLeader;
    if (fromLeader != null
        && Quorum.of(fromLeader.configuration()).hasQuorum(confirmation.witnesses::contains)) {
      complete(state, new ReadIndexResult.Confirmed(token, fromLeader.index()));
    }
  }

  /// Reports the result of a read, unless it already has one.
  void complete(MemberState state, ReadIndexResult result) {
    if (pending.remove(result.token()) != null) {
      state.effects().completeRead(result);
    }
  }

  /// Aborts all reads when the member stops following their leader (raft-RI5).
  void abort(MemberState state) {
    pending
        .keySet()
        .forEach(token -> state.effects().completeRead(new ReadIndexResult.Aborted(token)));
  }
}
