package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.LogScript.Entry;
import io.kvorum.mvcc.LogScript.Op;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StateView;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// A reference store that keeps a full map per revision. Shares only the API's value types with the
/// real store.
final class NaiveStore {
  private static final Comparator<ByteString> BYTES =
      ByteString.unsignedLexicographicalComparator();

  /// A change and its history cost (spec/mvcc.md §8).
  record Event(Change change, long cost, boolean replacedLargeValue) {}

  private final NavigableMap<Long, NavigableMap<ByteString, StoredKeyValue>> states =
      new TreeMap<>();
  private final NavigableMap<Long, List<Event>> events = new TreeMap<>();
  private final NavigableMap<Long, RevisionMetadata> metadata = new TreeMap<>();
  private long currentRevision = 1;
  private long compacted = -1;
  private long latestDelete;
  private long historyBytes;

  NaiveStore() {
    states.put(1L, new TreeMap<>(BYTES));
  }

  long currentRevision() {
    return currentRevision;
  }

  long compacted() {
    return compacted;
  }

  /// Applies one entry and returns its responses. [#eventsFrom] returns its events.
  List<Object> apply(Entry entry) {
    List<Object> results = new ArrayList<>();
    switch (entry) {
      case Entry.Txn(List<Op> ops) -> new Txn().run(ops, results);
      case Entry.Revoke(long lease) -> new Txn().revoke(lease, results);
      case Entry.Compact(boolean atNewestDelete, long back) ->
          results.add(compact(atNewestDelete ? latestDelete : currentRevision - back));
    }
    return results;
  }

  /// Like [#apply(Entry)], but also records the metadata of the entry's revision, if it creates
  /// one.
  List<Object> apply(Entry entry, RevisionMetadata proposed) {
    long before = currentRevision;
    List<Object> results = apply(entry);
    if (currentRevision > before) {
      long previous = metadata.isEmpty() ? 0 : metadata.lastEntry().getValue().timeMillis();
      long time = proposed.timeMillis();
      metadata.put(
          currentRevision,
          new RevisionMetadata(
              previous - time > 5_000 ? time : Math.max(previous, time),
              proposed.user(),
              proposed.cause()));
    }
    return results;
  }

  Optional<RevisionMetadata> metadata(long revision) {
    return Optional.ofNullable(metadata.get(revision));
  }

  long liveBytes(KeyRange range) {
    return stateAt(currentRevision).values().stream()
        .filter(kv -> range.contains(kv.key()))
        .mapToLong(kv -> kv.key().size() + kv.value().size())
        .sum();
  }

  private CompactResult compact(long revision) {
    if (revision <= compacted) {
      return new CompactResult.Compacted(compacted);
    }
    if (revision > currentRevision) {
      return new CompactResult.FutureRevision(currentRevision);
    }
    for (List<Event> deleted : events.subMap(compacted, false, revision, true).values()) {
      for (Event event : deleted) {
        historyBytes -= event.cost();
      }
    }
    compacted = revision;
    states.headMap(revision, false).clear();
    events.headMap(revision, false).clear();
    return new CompactResult.Success();
  }

  /// The changes of one entry.
  private final class Txn {
    private final NavigableMap<ByteString, StoredKeyValue> before = stateAt(currentRevision);
    private final NavigableMap<ByteString, StoredKeyValue> now = new TreeMap<>(before);
    private final List<Event> txnEvents = new ArrayList<>();
    private final long main = currentRevision + 1;

    void run(List<Op> ops, List<Object> results) {
      for (Op op : ops) {
        switch (op) {
          case Op.Put(ByteString key, ByteString value, long lease) ->
              results.add(put(key, value, lease));
          case Op.Delete(KeyRange range) -> results.add(delete(range));
          case Op.CurrentRead(RangeQuery query) -> results.add(evaluate(now, query));
          case Op.HistoricalRead(RangeQuery query, long back) ->
              results.add(readHistorical(query, Math.max(1, currentRevision - back)));
        }
      }
      commit(results);
    }

    private Object readHistorical(RangeQuery query, long revision) {
      if (revision < compacted) {
        return RevisionOutOfRangeException.Kind.COMPACTED;
      }
      return evaluate(stateAt(revision), query);
    }

    void revoke(long lease, List<Object> results) {
      List<ByteString> attached = new ArrayList<>();
      for (StoredKeyValue kv : now.values()) {
        if (kv.lease() == lease) {
          attached.add(kv.key());
        }
      }
      results.add(List.copyOf(attached));
      for (ByteString key : attached) {
        delete(KeyRange.single(key));
      }
      commit(results);
    }

    private Optional<StoredKeyValue> put(ByteString key, ByteString value, long lease) {
      StoredKeyValue old = now.get(key);
      StoredKeyValue next =
          old == null
              ? new StoredKeyValue(key, value, main, main, 1, lease)
              : new StoredKeyValue(
                  key, value, old.createRevision(), main, old.version() + 1, lease);
      now.put(key, next);
      recordEvent(Change.Kind.PUT, next, old, next.version() == 1);
      return Optional.ofNullable(old);
    }

    private int delete(KeyRange range) {
      List<StoredKeyValue> deleted = new ArrayList<>();
      for (StoredKeyValue kv : List.copyOf(now.values())) {
        if (range.contains(kv.key())) {
          deleted.add(kv);
          now.remove(kv.key());
          StoredKeyValue bare = new StoredKeyValue(kv.key(), ByteString.EMPTY, 0, main, 0, 0);
          recordEvent(Change.Kind.DELETE, bare, kv, false);
          latestDelete = main;
        }
      }
      return deleted.size();
    }

    private void recordEvent(
        Change.Kind kind, StoredKeyValue next, @Nullable StoredKeyValue old, boolean creation) {
      Optional<StoredKeyValue> previous =
          creation ? Optional.empty() : Optional.ofNullable(before.get(next.key()));
      long cost = old == null ? 0 : 48L + old.key().size() + old.value().size();
      txnEvents.add(new Event(new Change(kind, next, previous), cost, old != null && isLarge(old)));
    }

    private void commit(List<Object> results) {
      if (!txnEvents.isEmpty()) {
        currentRevision = main;
        states.put(main, now);
        events.put(main, txnEvents);
        for (Event event : txnEvents) {
          historyBytes += event.cost();
        }
      }
      results.add(currentRevision);
    }
  }

  NavigableMap<ByteString, StoredKeyValue> stateAt(long revision) {
    return states.floorEntry(revision).getValue();
  }

  RangeResult read(RangeQuery query, long revision) {
    return evaluate(stateAt(revision), query);
  }

  static RangeResult evaluate(NavigableMap<ByteString, StoredKeyValue> state, RangeQuery query) {
    List<StoredKeyValue> alive = new ArrayList<>();
    for (StoredKeyValue kv : state.values()) {
      if (query.range().contains(kv.key())) {
        alive.add(kv);
      }
    }
    long count = alive.size();
    if (query.projection() == Projection.COUNT_ONLY) {
      return new RangeResult(List.of(), false, count);
    }
    alive.removeIf(kv -> !matchesFilters(kv, query));
    boolean filtered =
        query.minModRevision() != 0
            || query.maxModRevision() != 0
            || query.minCreateRevision() != 0
            || query.maxCreateRevision() != 0;
    long limit = query.limit() <= 0 ? Long.MAX_VALUE : query.limit();
    if (query.order() == SortOrder.NONE && !filtered && alive.size() > limit) {
      alive = new ArrayList<>(alive.subList(0, (int) limit + 1));
    }
    Comparator<StoredKeyValue> order = comparator(query.target());
    alive.sort(query.order() == SortOrder.DESCEND ? order.reversed() : order);
    boolean more = alive.size() > limit;
    if (more) {
      alive = alive.subList(0, (int) limit);
    }
    return new RangeResult(alive.stream().map(kv -> project(kv, query)).toList(), more, count);
  }

  private static StoredKeyValue project(StoredKeyValue kv, RangeQuery query) {
    if (query.projection() == Projection.FULL) {
      return kv;
    }
    long lease =
        query.projection() == Projection.METADATA || query.target() == SortTarget.VALUE
            ? kv.lease()
            : 0;
    return new StoredKeyValue(
        kv.key(), ByteString.EMPTY, kv.createRevision(), kv.modRevision(), kv.version(), lease);
  }

  private static boolean matchesFilters(StoredKeyValue kv, RangeQuery query) {
    return within(kv.modRevision(), query.minModRevision(), query.maxModRevision())
        && within(kv.createRevision(), query.minCreateRevision(), query.maxCreateRevision());
  }

  private static boolean within(long revision, long min, long max) {
    return (min == 0 || revision >= min) && (max == 0 || revision <= max);
  }

  private static Comparator<StoredKeyValue> comparator(SortTarget target) {
    return switch (target) {
      case KEY -> Comparator.comparing(StoredKeyValue::key, BYTES);
      case VERSION -> Comparator.comparingLong(StoredKeyValue::version);
      case CREATE -> Comparator.comparingLong(StoredKeyValue::createRevision);
      case MOD -> Comparator.comparingLong(StoredKeyValue::modRevision);
      case VALUE -> Comparator.comparing(StoredKeyValue::value, BYTES);
    };
  }

  /// Returns all events from `revision` on.
  List<ChangeSet> eventsFrom(long revision) {
    List<ChangeSet> sets = new ArrayList<>();
    events
        .tailMap(revision, true)
        .forEach((main, txnEvents) -> sets.add(new ChangeSet(main, changes(txnEvents))));
    return sets;
  }

  private static List<Change> changes(List<Event> txnEvents) {
    return txnEvents.stream().map(Event::change).toList();
  }

  /// Returns the number of large values that a read or a watcher can still see.
  long reachableLargeValues() {
    long live = stateAt(currentRevision).values().stream().filter(NaiveStore::isLarge).count();
    return live
        + events.values().stream().flatMap(List::stream).filter(Event::replacedLargeValue).count();
  }

  private static boolean isLarge(StoredKeyValue kv) {
    return kv.value().size() >= 2048;
  }

  long liveKeys() {
    return stateAt(currentRevision).size();
  }

  long logicalBytes(int leases) {
    long live = 0;
    for (StoredKeyValue kv : stateAt(currentRevision).values()) {
      live += 48 + kv.key().size() + kv.value().size();
    }
    return live + historyBytes + 32L * leases;
  }

  int hashKv(long revision) {
    return fold(mix(live(revision) ^ mix(revision)));
  }

  private long live(long revision) {
    return stateAt(revision).values().stream().mapToLong(NaiveStore::hash).sum();
  }

  /// Computes the hash of the whole store exactly as spec/mvcc.md §7 describes it.
  ///
  /// @param metadata supplies the rows that are not modeled: leases, auth records, and metadata
  int hash(StateView metadata) {
    long sum = 0;
    for (List<Event> txnEvents : events.tailMap(Math.max(compacted, 0), false).values()) {
      for (int sub = 0; sub < txnEvents.size(); sub++) {
        sum += hash(txnEvents.get(sub).change(), sub);
      }
    }
    long keys =
        mix(live(currentRevision) ^ mix(sum + 0x51ed270bL)) ^ mix(31 * currentRevision + compacted);
    long rows =
        hashRows(metadata, ColumnFamily.LEASE, 16)
            + hashRows(metadata, ColumnFamily.AUTH, 17)
            + hashRows(metadata, ColumnFamily.META, 18);
    return fold(mix(keys ^ mix(rows)));
  }

  private static long hashRows(StateView view, ColumnFamily family, int kind) {
    long sum = 0;
    try (RowCursor rows = view.scan(family, new byte[0], null)) {
      for (; rows.isValid(); rows.next()) {
        if (!Arrays.equals(rows.key(), KeyLayout.stateKey())) {
          sum +=
              h64(out -> {
                out.writeByte(kind);
                out.writeByte(rows.key().length);
                out.write(rows.key());
                out.write(rows.value());
              });
        }
      }
    }
    return sum;
  }

  private static int fold(long z) {
    int fold = (int) (z >>> 32) ^ (int) z;
    return fold == 0 ? 1 : fold;
  }

  private static long hash(StoredKeyValue kv) {
    return h64(out -> {
      out.writeByte(1);
      out.writeByte(kv.key().size());
      kv.key().writeTo(out);
      out.writeLong(kv.createRevision());
      out.writeLong(kv.modRevision());
      out.writeLong(kv.version());
      out.writeLong(kv.lease());
      if (isLarge(kv)) {
        CRC32C checksum = new CRC32C();
        checksum.update(kv.value().toByteArray());
        out.writeInt(kv.value().size());
        out.writeInt((int) checksum.getValue());
      } else {
        kv.value().writeTo(out);
      }
    });
  }

  private static long hash(Change change, int sub) {
    if (change.kind() == Change.Kind.PUT) {
      return mix(hash(change.keyValue()) ^ mix(sub + 2L));
    }
    return h64(out -> {
      out.writeByte(3);
      out.writeLong(change.keyValue().modRevision());
      out.writeInt(sub);
      out.writeByte(change.keyValue().key().size());
      change.keyValue().key().writeTo(out);
    });
  }

  private interface Fields {
    void writeTo(DataOutputStream out) throws IOException;
  }

  private static long h64(Fields fields) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      fields.writeTo(new DataOutputStream(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    CRC32C castagnoli = new CRC32C();
    castagnoli.update(bytes.toByteArray());
    CRC32 ieee = new CRC32();
    ieee.update(bytes.toByteArray());
    return mix(
        (castagnoli.getValue() << 32 | ieee.getValue()) + 0x9e3779b97f4a7c15L * bytes.size());
  }

  private static long mix(long value) {
    long mixed = value;
    mixed = (mixed ^ mixed >>> 30) * 0xbf58476d1ce4e5b9L;
    mixed = (mixed ^ mixed >>> 27) * 0x94d049bb133111ebL;
    return mixed ^ mixed >>> 31;
  }

  /// Returns the changes of the keys in any of the ranges.
  static List<ChangeSet> only(List<KeyRange> ranges, List<ChangeSet> revisions) {
    return revisions.stream()
        .map(revision ->
            new ChangeSet(
                revision.revision(),
                revision.changes().stream()
                    .filter(it -> ranges.stream().anyMatch(r -> r.contains(it.keyValue().key())))
                    .toList()))
        .filter(revision -> !revision.changes().isEmpty())
        .toList();
  }
}
