package io.kvorum.adoption;

import com.google.protobuf.ByteString;
import io.kvorum.adoption.proto.EtcdEntry;
import io.kvorum.adoption.proto.EtcdMembershipChange;
import io.kvorum.adoption.proto.WalIdentity;
import io.kvorum.adoption.proto.WalRecord;
import io.kvorum.adoption.proto.WalSnapshot;
import io.kvorum.adoption.proto.WalState;
import io.kvorum.raft.EntryId;
import io.kvorum.replica.membership.MemberListJson;
import io.kvorum.replica.proto.storage.Member;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The state of a member's Raft log that results from replaying all records of etcd's write-ahead
/// log.
///
/// etcd only ever appends to its files, so they also hold entries that are no longer part of the
/// log. An entry replaces all earlier ones with the same or a higher index, and a snapshot from the
/// leader replaces the whole log. For example, with entries written as `index/term`:
///
/// ```
/// records   1/1  2/1  3/1  4/1  3/2
/// log       1/1  2/1  3/2
/// ```
///
/// The files can be large, so the summary keeps only the term of each index, and the membership
/// changes. [EtcdWal] reads the entries again when it needs them, and uses [#contains] to skip
/// those that were replaced.
final class WalSummary {
  /// Each term of the log, by the first index that is known to have it.
  private final NavigableMap<Long, Long> termByFirstIndex = new TreeMap<>();

  private final NavigableMap<Long, MembershipChange> changes = new TreeMap<>();
  private WalIdentity identity = WalIdentity.getDefaultInstance();
  private EntryId last = EntryId.NONE;
  private Snapshot snapshot = new Snapshot(EntryId.NONE, List.of(), List.of());
  private long currentTerm;
  private long recordCount;

  /// A snapshot from the leader that does not count yet. etcd records a snapshot before the state
  /// that commits it, and ignores it after a crash in between. It takes effect once the commit
  /// index reaches it, or the entry after it is appended.
  private Optional<Snapshot> pendingSnapshot = Optional.empty();

  /// The last entry of a snapshot, and the IDs of the members at that entry.
  record Snapshot(EntryId id, List<Long> voters, List<Long> learners) {}

  /// @param json the member's attributes
  record MembershipChange(
      long index, EtcdMembershipChange.Type type, long memberId, ByteString json) {
    /// Returns the member that `json` describes.
    List<Member> members() throws IOException {
      return MemberListJson.read("[" + json.toStringUtf8() + "]");
    }
  }

  /// An entry of etcd's Raft log.
  record WalEntry(EntryId id, boolean isMembershipChange, ByteString payload) {
    static WalEntry parse(ByteString data) throws IOException {
      EtcdEntry entry = EtcdEntry.parseFrom(data);
      EntryId id = entryId(entry.getTerm(), entry.getIndex());
      if (entry.getType() == EtcdEntry.Type.UNRECOGNIZED) {
        throw new IOException(
            "entry %s has the unknown type %d".formatted(id, entry.getTypeValue()));
      }
      return new WalEntry(
          id, entry.getType() == EtcdEntry.Type.MEMBERSHIP_CHANGE, entry.getPayload());
    }
  }

  private static EntryId entryId(long term, long index) throws IOException {
    if (term < 0 || index < 0) {
      throw new IOException("a term or an index in the WAL is out of range");
    }
    return new EntryId(term, index);
  }

  void add(WalRecord record) throws IOException {
    recordCount++;
    switch (record.getType()) {
      case ENTRY -> append(WalEntry.parse(record.getData()));
      case STATE -> {
        WalState state = WalState.parseFrom(record.getData());
        currentTerm = state.getTerm();
        pendingSnapshot
            .filter(next -> next.id().index() <= state.getCommitIndex())
            .ifPresent(this::install);
      }
      case SNAPSHOT -> addSnapshot(WalSnapshot.parseFrom(record.getData()));
      case IDENTITY -> {
        WalIdentity next = WalIdentity.parseFrom(record.getData());
        if (!identity.equals(WalIdentity.getDefaultInstance()) && !identity.equals(next)) {
          throw new IOException("the WAL has files of different members");
        }
        identity = next;
      }
      case CHECKSUM -> {}
      case INVALID, UNRECOGNIZED ->
          throw new IOException(
              "the WAL has a record of the unknown type " + record.getTypeValue());
    }
  }

  private void append(WalEntry entry) throws IOException {
    long index = entry.id().index();
    pendingSnapshot.filter(next -> next.id().index() + 1 == index).ifPresent(this::install);
    pendingSnapshot = Optional.empty();
    if (index > last.index() + 1) {
      termByFirstIndex.clear(); // the entries in between were in files that etcd has deleted
    }
    termByFirstIndex.tailMap(index, true).clear();
    changes.tailMap(index, true).clear();
    if (termByFirstIndex.isEmpty()
        || termByFirstIndex.lastEntry().getValue() != entry.id().term()) {
      termByFirstIndex.put(index, entry.id().term());
    }
    last = entry.id();
    if (entry.isMembershipChange()) {
      EtcdMembershipChange change = EtcdMembershipChange.parseFrom(entry.payload());
      changes.put(
          index,
          new MembershipChange(
              index, change.getType(), change.getMemberId(), change.getMemberJson()));
    }
  }

  private void addSnapshot(WalSnapshot record) throws IOException {
    EntryId id = entryId(record.getTerm(), record.getIndex());
    Snapshot next =
        new Snapshot(id, record.getRoles().getVotersList(), record.getRoles().getLearnersList());
    if (contains(next.id()) || (!termByFirstIndex.isEmpty() && next.id().index() < firstIndex())) {
      snapshot = next; // the member took it of its own state, so the log stays as it is
    } else {
      pendingSnapshot = Optional.of(next);
    }
  }

  /// Replaces the whole log with a snapshot from the leader.
  private void install(Snapshot next) {
    termByFirstIndex.clear();
    termByFirstIndex.put(next.id().index(), next.id().term());
    changes.clear();
    last = next.id();
    snapshot = next;
    pendingSnapshot = Optional.empty();
  }

  long memberId() {
    return identity.getMemberId();
  }

  long clusterId() {
    return identity.getClusterId();
  }

  long recordCount() {
    return recordCount;
  }

  EntryId last() {
    return last;
  }

  Snapshot snapshot() {
    return snapshot;
  }

  Collection<MembershipChange> membershipChanges() {
    return changes.values();
  }

  /// Returns the lowest index whose term is known.
  long firstIndex() {
    return termByFirstIndex.isEmpty() ? 0 : termByFirstIndex.firstKey();
  }

  OptionalLong termAt(long index) {
    var start = termByFirstIndex.floorEntry(index);
    return start == null || index > last.index()
        ? OptionalLong.empty()
        : OptionalLong.of(start.getValue());
  }

  boolean contains(EntryId entry) {
    return termAt(entry.index()).equals(OptionalLong.of(entry.term()));
  }

  /// Returns whether the member had been made a voter by `index`. etcd never demotes a voter.
  boolean wasVoter(long memberId, long index) {
    Stream<Long> added =
        changes.headMap(index, true).values().stream()
            .filter(change -> change.type() == EtcdMembershipChange.Type.ADD_VOTER)
            .map(MembershipChange::memberId);
    return Stream.concat(snapshot.voters().stream(), added).anyMatch(id -> id == memberId);
  }

  /// Returns whether `etcdutl snapshot restore` wrote the log, and no leader has been elected
  /// since.
  boolean isFreshRestore() {
    return currentTerm == 1 && last.term() == 1 && snapshot.id().equals(last);
  }
}
