package io.kvorum.simulation.check;

import static io.kvorum.simulation.check.Violation.Guarantee.EQUAL_REPLICAS;
import static io.kvorum.simulation.check.Violation.Guarantee.RETAINED_HISTORY;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryIterator;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.MemoryRows;
import io.kvorum.mvcc.rocks.MetaTable;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.ValueTable;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.replica.proto.storage.Membership;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// The revisions that any replica has applied, read from its rows before a client can see them.
///
/// They are only a hint at the order of the writes, which spares the other checkers a search. Each
/// revision must still be explained by a request. This class itself checks that the replicas are
/// equal at equal indexes.
public final class AppliedHistory {
  private final ReferenceStore store = new ReferenceStore();
  private final Map<Long, Fingerprint> fingerprints = new HashMap<>();
  private final List<LongConsumer> listeners = new ArrayList<>();
  private final BitSet expiries = new BitSet();
  private Optional<MemoryRows> latestRows = Optional.empty();
  private long appliedIndex;
  private long compactedRevision;
  private boolean isAlone;
  private boolean hasEqualChains;
  private Position visible = new Position(1, 0);

  record Position(long revision, long compactedRevision) {}

  private record Fingerprint(long revision, long compacted, long keys, long leases, long auth) {}

  /// Compares the replicas' keys byte by byte. That requires that none has an undo window, on which
  /// the links between versions depend (mvcc-K1).
  public void expectEqualChains() {
    hasEqualChains = true;
  }

  /// Returns a key's puts and deletes in `(after, last]`, newest first. A delete has version 0.
  public List<KeyValue> changes(ByteString key, long after, long last) {
    List<KeyValue> changes = new ArrayList<>();
    for (long revision = last; revision > after; revision--) {
      store.eventsAt(revision).reversed().stream()
          .map(Event::getKv)
          .filter(kv -> kv.getKey().equals(key))
          .forEach(changes::add);
    }
    return changes;
  }

  ReferenceStore store() {
    return store;
  }

  /// Returns the keys in `[key, end)` at a revision.
  public List<KeyValue> range(ByteString key, ByteString end, long revision) {
    return store.range(key, end, revision);
  }

  public long revision() {
    return store.revision();
  }

  public long compactedRevision() {
    return compactedRevision;
  }

  /// Returns what every linearizable call must see from now on.
  Position visible() {
    return visible;
  }

  public long appliedIndex() {
    return appliedIndex;
  }

  /// Returns the lease's row on the replica that is furthest ahead.
  Optional<LeaseTable.Row> lease(long id) {
    return latestRows.map(rows -> LeaseTable.get(rows, id));
  }

  /// Returns whether the replicas attribute `revision` to an expired lease.
  boolean isExpiry(long revision) {
    return expiries.get((int) revision);
  }

  /// Calls `listener` with each new revision.
  void addListener(LongConsumer listener) {
    listeners.add(listener);
  }

  /// Returns the observer for one database. It skips the rows that the database is opened with,
  /// which can include a part of an unfinished batch.
  public Consumer<MemoryRows> newObserver() {
    return new Consumer<>() {
      private long lastIndex = Long.MAX_VALUE;

      @Override
      public void accept(MemoryRows rows) {
        StateRecord state = MetaTable.state(rows);
        if (state.appliedIndex() > lastIndex) {
          onBatch(rows, state);
        }
        lastIndex = state.appliedIndex();
      }
    };
  }

  private void onBatch(MemoryRows rows, StateRecord state) {
    Fingerprint actual =
        new Fingerprint(
            state.currentRevision(),
            state.compactedRevision(),
            hasEqualChains ? rows.hash(ColumnFamily.LATEST) : state.liveHashSum(),
            rows.hash(ColumnFamily.LEASE),
            rows.hash(ColumnFamily.AUTH));
    Fingerprint first = fingerprints.computeIfAbsent(state.appliedIndex(), _ -> actual);
    EQUAL_REPLICAS.check(
        actual.equals(first), "%s and %s at index %s", first, actual, state.appliedIndex());
    if (state.appliedIndex() > appliedIndex) {
      EQUAL_REPLICAS.check(
          state.currentRevision() >= revision(), "%s follows revision %s", state, revision());
      boolean wasAlone = isAlone;
      isAlone = countMembers(rows) == 1;
      // A sole member reads without a read index, so its latest batch may not be visible yet.
      visible =
          wasAlone || isAlone
              ? new Position(revision(), compactedRevision)
              : new Position(state.currentRevision(), state.compactedRevision());
      appliedIndex = state.appliedIndex();
      latestRows = Optional.of(rows);
      compactedRevision = Math.max(compactedRevision, state.compactedRevision());
      while (revision() < state.currentRevision()) {
        store.append(readChanges(rows, revision() + 1));
        listeners.forEach(listener -> listener.accept(revision()));
      }
    }
  }

  /// Checks that the rows still have the oldest revision that they claim to retain.
  public static void checkRetained(MemoryRows rows) {
    StateRecord state = MetaTable.state(rows);
    long oldest = Math.max(2, state.retention().revision());
    RETAINED_HISTORY.check(
        oldest > state.currentRevision()
            || rows.get(ColumnFamily.HISTORY, KeyLayout.historyKey(oldest, 0)) != null,
        "a crash would lose revision %s",
        oldest);
  }

  private static int countMembers(MemoryRows rows) {
    byte[] membership = MetaTable.get(rows, "membership");
    try {
      return membership == null ? 0 : Membership.parseFrom(membership).getMembersCount();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }

  private List<KeyValue> readChanges(MemoryRows rows, long revision) {
    List<KeyValue> changes = new ArrayList<>();
    try (HistoryIterator entries = new HistoryTable(rows).scan(revision, revision)) {
      for (HistoryEntry entry = entries.next(); entry != null; entry = entries.next()) {
        RevisionMetadata metadata = entry.metadata();
        if (metadata != null && metadata.cause() == RevisionMetadata.Cause.LEASE_EXPIRY) {
          expiries.set((int) revision);
        }
        StoredRecord record = entry.newRecord();
        KeyValue deletion = ReferenceStore.deletion(ByteString.copyFrom(entry.key()), revision);
        changes.add(
            record.isLive()
                ? deletion.toBuilder()
                    .setValue(ValueTable.get(rows, record))
                    .setCreateRevision(record.createRevision())
                    .setVersion(record.version())
                    .setLease(record.lease())
                    .build()
                : deletion);
      }
    }
    return changes;
  }
}
