package io.kvorum.backup.adoption;

import com.google.protobuf.ByteString;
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

/// What etcd's write-ahead log amounts to once all of its records are replayed. etcd only appends:
/// an entry replaces those with the same or a higher index, and a leader's snapshot replaces all.
/// Only the terms and the membership changes are kept in memory.
final class WalSummary {
  private final NavigableMap<Long, Long> termByFirstIndex = new TreeMap<>();
  private final NavigableMap<Long, MembershipChange> changes = new TreeMap<>();
  private WireMessage metadata = WireMessage.EMPTY;
  private EntryId last = EntryId.NONE;
  private Snapshot snapshot = new Snapshot(EntryId.NONE, List.of(), List.of());
  private long currentTerm;
  private long recordCount;

  /// A leader's snapshot, which etcd ignores unless it has also recorded what follows it.
  private Optional<Snapshot> received = Optional.empty();

  record Snapshot(EntryId id, List<Long> voters, List<Long> learners) {}

  /// @param type the number of Raft's `ConfChangeType`
  /// @param json the member's attributes
  record MembershipChange(long index, long type, long memberId, ByteString json) {
    /// Adds a voter, or promotes a learner.
    static final long ADD_VOTER = 0;

    static final long REMOVE = 1;
    static final long UPDATE = 2;

    /// Returns the member that `json` describes.
    List<Member> members() throws IOException {
      return MemberListJson.read("[" + json.toStringUtf8() + "]");
    }
  }

  /// An entry of etcd's Raft log.
  record WalEntry(EntryId id, boolean isMembershipChange, ByteString payload) {
    static WalEntry parse(ByteString data) throws IOException {
      WireMessage entry = WireMessage.parse(data);
      EntryId id = entryId(entry, 2, 3);
      if (entry.varint(1) != 0 && entry.varint(1) != 1) {
        throw new IOException("entry %s has the unknown type %d".formatted(id, entry.varint(1)));
      }
      return new WalEntry(id, entry.varint(1) == 1, entry.bytes(4));
    }
  }

  private static EntryId entryId(WireMessage message, int termField, int indexField)
      throws IOException {
    if (message.varint(termField) < 0 || message.varint(indexField) < 0) {
      throw new IOException("a term or an index in the WAL is out of range");
    }
    return new EntryId(message.varint(termField), message.varint(indexField));
  }

  void add(WalRecord record) throws IOException {
    recordCount++;
    if (record.type() == WalRecord.ENTRY) {
      append(WalEntry.parse(record.data()));
    } else if (record.type() == WalRecord.STATE) {
      WireMessage state = WireMessage.parse(record.data());
      currentTerm = state.varint(1);
      received.filter(next -> next.id().index() <= state.varint(3)).ifPresent(this::install);
    } else if (record.type() == WalRecord.SNAPSHOT) {
      addSnapshot(WireMessage.parse(record.data()));
    } else if (record.type() == WalRecord.METADATA) {
      WireMessage next = WireMessage.parse(record.data());
      if (!metadata.equals(WireMessage.EMPTY) && !metadata.equals(next)) {
        throw new IOException("the WAL has files of different members");
      }
      metadata = next;
    } else if (record.type() != WalRecord.CRC) {
      throw new IOException("the WAL has a record of the unknown type " + record.type());
    }
  }

  private void append(WalEntry entry) throws IOException {
    long index = entry.id().index();
    received.filter(next -> next.id().index() + 1 == index).ifPresent(this::install);
    received = Optional.empty();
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
      WireMessage change = WireMessage.parse(entry.payload());
      changes.put(
          index, new MembershipChange(index, change.varint(2), change.varint(3), change.bytes(4)));
    }
  }

  private void addSnapshot(WireMessage record) throws IOException {
    WireMessage members = record.message(3);
    Snapshot next = new Snapshot(entryId(record, 2, 1), members.varints(1), members.varints(2));
    if (contains(next.id()) || (!termByFirstIndex.isEmpty() && next.id().index() < firstIndex())) {
      snapshot = next; // of the member's own state
    } else {
      received = Optional.of(next);
    }
  }

  private void install(Snapshot next) {
    termByFirstIndex.clear();
    termByFirstIndex.put(next.id().index(), next.id().term());
    changes.clear();
    last = next.id();
    snapshot = next;
    received = Optional.empty();
  }

  long memberId() {
    return metadata.varint(1);
  }

  long clusterId() {
    return metadata.varint(2);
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
            .filter(change -> change.type() == MembershipChange.ADD_VOTER)
            .map(MembershipChange::memberId);
    return Stream.concat(snapshot.voters().stream(), added).anyMatch(id -> id == memberId);
  }

  /// Returns whether `etcdutl snapshot restore` wrote the log, and no leader has been elected
  /// since.
  boolean isFreshRestore() {
    return currentTerm == 1 && last.term() == 1 && snapshot.id().equals(last);
  }
}
