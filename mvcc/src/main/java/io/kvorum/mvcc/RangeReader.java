package io.kvorum.mvcc;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/// Executes a range query against a [KeySpace] (etcd API: KV.Range). Applies filters, sort order,
/// limit and projection, in that order. None of them affects the count.
final class RangeReader {
  private final KeySpace keys;
  private final RangeQuery query;

  private RangeReader(KeySpace keys, RangeQuery query) {
    this.keys = keys;
    this.query = query;
  }

  static RangeResult read(KeySpace keys, RangeQuery query) {
    return new RangeReader(keys, query).read();
  }

  private RangeResult read() {
    if (query.range().isEmpty()) {
      return RangeResult.EMPTY;
    }
    if (query.projection() == Projection.COUNT_ONLY) {
      return new RangeResult(List.of(), false, count());
    }
    if (query.range().isSingleKey()) {
      return readSingle();
    }
    if (query.isInKeyOrder()) {
      return readInKeyOrder();
    }
    return readSorted();
  }

  private long count() {
    if (query.range().isSingleKey()) {
      return keys.get(query.range().startBytes()).isPresent() ? 1 : 0;
    }
    return keys.count(query.range());
  }

  private RangeResult readSingle() {
    byte[] key = query.range().startBytes();
    Optional<StoredRecord> record = keys.get(key);
    if (record.isEmpty()) {
      return RangeResult.EMPTY;
    }
    if (!query.matches(record.get())) {
      return new RangeResult(List.of(), false, 1);
    }
    return new RangeResult(List.of(finish(read(key, record.get()))), false, 1);
  }

  private RangeResult readInKeyOrder() {
    List<StoredKeyValue> kvs = new ArrayList<>();
    long scannedCount = 0;
    try (LiveKeyIterator rows = keys.iterator(query.range())) {
      while (rows.next()) {
        scannedCount++;
        StoredRecord record = rows.record();
        if (!query.matches(record)) {
          continue;
        }
        if (kvs.size() == limit()) {
          return new RangeResult(kvs, true, keys.count(query.range()));
        }
        kvs.add(read(rows.key(), record));
      }
    }
    return new RangeResult(kvs, false, scannedCount);
  }

  private long limit() {
    return query.limit() > 0 ? query.limit() : Long.MAX_VALUE;
  }

  /// Returns the part of the query's range that a sort has to scan. For the last keys of a range,
  /// that is a suffix with more keys than the limit.
  static KeyRange sortedPart(KeySpace keys, RangeQuery query) {
    KeyRange range = query.range();
    boolean readsLastKeys =
        query.target() == SortTarget.KEY
            && query.order() == SortOrder.DESCEND
            && query.limit() > 0
            && query.limit() < Integer.MAX_VALUE
            && !query.isFiltered();
    if (!readsLastKeys) {
      return range;
    }
    // At an earlier revision, the suffix can have fewer keys than it has now.
    for (long wanted = query.limit() + 1; ; wanted *= 4) {
      ByteString start = ByteString.copyFrom(keys.counts().startOfLast(wanted, range.endBytes()));
      if (KEY_ORDER.compare(start, range.start()) <= 0) {
        return range;
      }
      KeyRange suffix = new KeyRange(start, range.end());
      if (keys.count(suffix) > query.limit()) {
        return suffix;
      }
    }
  }

  /// A key-value that may be in a sorted result.
  ///
  /// @param largeValue the record of a value that is loaded only if it is
  private record Candidate(StoredKeyValue kv, @Nullable StoredRecord largeValue) {}

  /// Sorts during the scan, using a heap bounded by the limit.
  private RangeResult readSorted() {
    Comparator<Candidate> order = Comparator.comparing(Candidate::kv, comparator());
    PriorityQueue<Candidate> heap = new PriorityQueue<>(order.reversed());
    KeyRange scanned = sortedPart(keys, query);
    long matchCount = 0;
    long scannedCount = 0;
    boolean scannedAll = scanned.equals(query.range());
    try (LiveKeyIterator rows = keys.iterator(scanned)) {
      while (rows.next()) {
        scannedCount++;
        StoredRecord record = rows.record();
        if (!query.matches(record)) {
          continue;
        }
        matchCount++;
        heap.add(candidate(rows.key(), record));
        if (heap.size() > limit()) {
          heap.poll();
        }
        if (matchCount > limit() && query.appliesLimitBeforeSort()) {
          scannedAll = false;
          break;
        }
      }
    }
    List<StoredKeyValue> kvs = heap.stream().sorted(order).map(this::finish).toList();
    long count = scannedAll ? scannedCount : keys.count(query.range());
    return new RangeResult(kvs, matchCount > limit(), count);
  }

  private Candidate candidate(byte[] key, StoredRecord record) {
    boolean defersValue =
        query.projection() == Projection.FULL
            && query.target() != SortTarget.VALUE
            && record.valueRef() != null;
    return defersValue
        ? new Candidate(keys.project(key, record, Projection.METADATA), record)
        : new Candidate(read(key, record), null);
  }

  private StoredKeyValue finish(Candidate candidate) {
    StoredRecord largeValue = candidate.largeValue();
    return largeValue == null
        ? finish(candidate.kv())
        : read(candidate.kv().key().toByteArray(), largeValue);
  }

  /// Compares by the sort target, breaking ties by key so that all members return the same result.
  private Comparator<StoredKeyValue> comparator() {
    Comparator<StoredKeyValue> byTarget =
        switch (query.target()) {
          case KEY -> Comparator.comparing(StoredKeyValue::key, KEY_ORDER);
          case VERSION -> Comparator.comparingLong(StoredKeyValue::version);
          case CREATE -> Comparator.comparingLong(StoredKeyValue::createRevision);
          case MOD -> Comparator.comparingLong(StoredKeyValue::modRevision);
          case VALUE -> Comparator.comparing(StoredKeyValue::value, KEY_ORDER);
        };
    Comparator<StoredKeyValue> primary =
        query.order() == SortOrder.DESCEND ? byTarget.reversed() : byTarget;
    return primary.thenComparing(StoredKeyValue::key, KEY_ORDER);
  }

  /// Applies the projection, except that sorting by value needs the values until [#finish].
  private StoredKeyValue read(byte[] key, StoredRecord record) {
    boolean sortsByValue = query.target() == SortTarget.VALUE;
    return keys.project(key, record, sortsByValue ? Projection.FULL : query.projection());
  }

  private StoredKeyValue finish(StoredKeyValue kv) {
    return query.projection() == Projection.FULL ? kv : kv.withoutValue();
  }
}
