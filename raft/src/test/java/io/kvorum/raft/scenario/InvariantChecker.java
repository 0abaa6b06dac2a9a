package io.kvorum.raft.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.CoreProbe;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.RaftMessage.AppendReply;
import io.kvorum.raft.RaftMessage.VoteReply;
import io.kvorum.raft.RaftMessage.VoteRequest;
import io.kvorum.raft.Ready.ReadIndexResult;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.Quorum;
import io.kvorum.raft.quorum.VoteTally.Response;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// A black-box checker for the externally observable invariants in spec/raft.md §2.
final class InvariantChecker {
  private record Incarnation(MemberId member, int number) {}

  private final World world;
  private final Map<Long, Incarnation> leaders = new TreeMap<>();
  private final Map<TermAndVote, MemberId> votes = new HashMap<>();
  private final NavigableMap<Long, Entry> decided = new TreeMap<>();
  private final Map<MemberId, NavigableMap<Long, Entry>> applied = new TreeMap<>();
  private final Map<Long, Long> minReadIndexes = new HashMap<>();
  private final NavigableMap<Long, EntryId> committed = new TreeMap<>();
  private final Map<Incarnation, Long> commitSeen = new HashMap<>();
  private final Map<Incarnation, Long> termSeen = new HashMap<>();

  InvariantChecker(World world) {
    this.world = world;
  }

  /// Every entry that `member` has applied, over all its incarnations.
  NavigableMap<Long, Entry> appliedBy(MemberId member) {
    return applied.computeIfAbsent(member, _ -> new TreeMap<>());
  }

  /// A read must see everything that was committed when it began.
  void onReadStarted(long token) {
    minReadIndexes.put(token, decided.isEmpty() ? 0 : decided.lastKey());
  }

  void observe(ScriptedMember member) {
    member.sent.forEach(envelope -> checkDurableBeforeSend(member, envelope));
    if (member.isRunning()) {
      checkMonotonic(member);
    }
    if (member.isLeader()) {
      checkLeadership(member);
    }
    member.newlyApplied.forEach(entry -> checkApplied(member, entry));
    member.newlyApplied.clear();
    member.reads.forEach(this::checkRead);
    member.reads.clear();
    member.rejections.forEach(
        each -> world.tokenRegistry.onRejected(each.token(), each.rejection()));
    member.rejections.clear();
  }

  /// raft-I10, raft-I11: the state that a message depends on is durable before it is sent, and no
  /// member votes twice.
  private void checkDurableBeforeSend(ScriptedMember member, Envelope envelope) {
    TermAndVote durable = member.durableState().termAndVote();
    long term = envelope.term();
    switch (envelope.message()) {
      case VoteRequest _ -> checkVote(member, durable, term, member.id);
      case VoteReply(var response, _) when response == Response.GRANTED ->
          checkVote(member, durable, term, envelope.to());
      case AppendReply.Matched(long index) when needsNoDurableTerm(member, index) -> {}
      case VoteReply _, AppendReply.Matched _, AppendReply.Conflict _ ->
          assertThat(durable.term())
              .as("%s was sent, but the durable state is %s", envelope, durable)
              .isGreaterThanOrEqualTo(term);
      default -> {}
    }
  }

  /// raft-H8: the acknowledgment is for a committed entry on the member's disk.
  private boolean needsNoDurableTerm(ScriptedMember member, long index) {
    EntryId entry = committed.get(index);
    return member.options.appliesAhead() && entry != null && world.isDurable(member.id, entry);
  }

  private void checkVote(
      ScriptedMember member, TermAndVote durable, long term, MemberId candidate) {
    TermAndVote vote = new TermAndVote(term, Optional.of(candidate));
    assertThat(durable.term() > term || durable.equals(vote))
        .as("%s sent vote %s, but the durable state is %s", member.id, vote, durable)
        .isTrue();
    MemberId previous = votes.putIfAbsent(new TermAndVote(term, Optional.of(member.id)), candidate);
    assertThat(previous == null || previous.equals(candidate))
        .as("%s votes for %s and %s in term %d", member.id, previous, candidate, term)
        .isTrue();
  }

  /// raft-I1: at most one leader per term. A restarted member counts as a different leader.
  private void checkLeadership(ScriptedMember member) {
    Incarnation now = new Incarnation(member.id, member.incarnation());
    Incarnation previous = leaders.putIfAbsent(member.role().term(), now);
    assertThat(previous == null || previous.equals(now))
        .as("term %d led by %s and %s", member.role().term(), previous, now)
        .isTrue();
    if (previous == null) {
      checkLeaderCompleteness(member);
    }
    recordCommit(member);
  }

  /// raft-I4: a new leader has everything that any earlier leader has committed.
  private void checkLeaderCompleteness(ScriptedMember leader) {
    long base = CoreProbe.base(leader.core()).index();
    Set<EntryId> held = new HashSet<>(CoreProbe.ids(leader.core()));
    assertThat(committed.tailMap(base, false).values())
        .as("committed before %s leads term %d", leader.id, leader.role().term())
        .allMatch(held::contains);
  }

  /// raft-I8: a committed entry is durable on a quorum of the leader's configuration.
  private void recordCommit(ScriptedMember leader) {
    long commit = leader.core().commitIndex();
    if (commit
        <= (committed.isEmpty() ? CoreProbe.base(leader.core()).index() : committed.lastKey())) {
      return;
    }
    for (EntryId id : CoreProbe.ids(leader.core())) {
      if (id.index() <= commit && !committed.containsKey(id.index())) {
        committed.put(id.index(), id);
        assertThat(Quorum.of(leader.configuration()).hasQuorum(each -> world.isDurable(each, id)))
            .as("%s is durable on a quorum when %s commits it", id, leader.id)
            .isTrue();
      }
    }
  }

  /// raft-I6, raft-I10: index and term are monotonic within an incarnation, and all members commit
  /// the same entries.
  private void checkMonotonic(ScriptedMember member) {
    Incarnation incarnation = new Incarnation(member.id, member.incarnation());
    long commit = member.core().commitIndex();
    Long commitBefore = commitSeen.put(incarnation, commit);
    Long termBefore = termSeen.put(incarnation, member.role().term());
    assertThat(commitBefore == null || commitBefore <= commit)
        .as("%s commits %d after %s", member.id, commit, commitBefore)
        .isTrue();
    assertThat(termBefore == null || termBefore <= member.role().term())
        .as("%s enters term %d after %s", member.id, member.role().term(), termBefore)
        .isTrue();
    for (EntryId id : CoreProbe.ids(member.core())) {
      EntryId previous = committed.get(id.index());
      assertThat(id.index() > commit || previous == null || previous.equals(id))
          .as("%s commits %s instead of %s", member.id, id, previous)
          .isTrue();
    }
  }

  /// raft-I5, raft-R12: an applied entry never changes, and is durable on this member.
  private void checkApplied(ScriptedMember member, Entry entry) {
    NavigableMap<Long, Entry> before = appliedBy(member.id);
    Entry again = before.put(entry.index(), entry);
    assertThat(again == null || again.equals(entry)).as("%s replays %s", member.id, entry).isTrue();
    assertThat(member.isDurable(entry) || member.options.appliesAhead())
        .as("%s applies %s before it is durable", member.id, entry.id())
        .isTrue();
    Entry previous = decided.putIfAbsent(entry.index(), entry);
    assertThat(previous == null || previous.equals(entry))
        .as("both %s and %s at one index", previous, entry)
        .isTrue();
  }

  /// raft-I18.
  private void checkRead(ReadIndexResult result) {
    world.tokenRegistry.onReadResult(result);
    if (result instanceof ReadIndexResult.Confirmed(var token, var index)) {
      assertThat(index)
          .as("read %d", token)
          .isGreaterThanOrEqualTo(minReadIndexes.getOrDefault(token, Long.MAX_VALUE));
    }
  }

  /// raft-I3: two logs that contain the same id are equal up to that id.
  void checkLogMatching() {
    for (ScriptedMember first : world.members.values()) {
      for (ScriptedMember second : world.members.values()) {
        if (first.isRunning() && second.isRunning() && first.id.compareTo(second.id) < 0) {
          checkLogMatching(first, second);
        }
      }
    }
  }

  private static void checkLogMatching(ScriptedMember first, ScriptedMember second) {
    Map<Long, EntryId> ids = new TreeMap<>();
    CoreProbe.ids(second.core()).forEach(id -> ids.put(id.index(), id));
    boolean matches = false;
    for (EntryId id : CoreProbe.ids(first.core()).reversed()) {
      EntryId other = ids.get(id.index());
      matches |= id.equals(other);
      assertThat(!matches || other == null || other.equals(id))
          .as("%s and %s share a later entry, but not %s", first.id, second.id, id)
          .isTrue();
    }
  }
}
