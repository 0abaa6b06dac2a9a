package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.rocks.ReadLimit;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.ValueTable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;

/// Streams a range in chunks, in key order and at a single revision. The chunks are read either
/// from one pinned state ([ReadView#cursor]) or from the latest state at the time of each read
/// ([ReadTxn#cursor]). Only the first [#MAX_CACHED_BYTES] populate the block cache. Not
/// thread-safe.
public final class RangeCursor {
  /// A small fraction of the cache, but more than a typical page of results.
  static final long MAX_CACHED_BYTES = 4 << 20;

  private final RangeQuery query;
  private final Source source;
  private KeyRange remainingRange;
  private long remainingKeys;
  private long bytesRead;
  private boolean exhausted;
  private boolean truncated;

  RangeCursor(RangeQuery query, Source source) {
    Invariant.check(
        query.isInKeyOrder(), "cursors only support key order, got sort target %s", query.target());
    this.query = query;
    this.source = source;
    this.remainingRange = query.range();
    this.remainingKeys = query.limit() > 0 ? query.limit() : Long.MAX_VALUE;
    this.exhausted = remainingRange.isEmpty() || query.projection() == Projection.COUNT_ONLY;
  }

  /// Provides the key space for each chunk. Its contents are the same regardless of the underlying
  /// view.
  interface Source {
    <T> T withKeySpace(CachePolicy cachePolicy, Function<KeySpace, T> body);
  }

  /// Returns whether all keys up to the limit have been returned.
  public boolean isExhausted() {
    return exhausted;
  }

  /// Returns whether the limit truncated the result. Valid once the cursor is exhausted.
  public boolean isTruncated() {
    return truncated;
  }

  /// Returns the number of live keys in the whole range, ignoring the limit. A few hundred keys at
  /// the range boundaries are scanned, without filling the block cache, since their values can be
  /// large.
  public long count() {
    RangeQuery countQuery = RangeQuery.all(query.range()).withProjection(Projection.COUNT_ONLY);
    return source
        .withKeySpace(CachePolicy.NO_FILL, keys -> RangeReader.read(keys, countQuery))
        .count();
  }

  /// Returns the next chunk, stopping at `maxRows` keys or once `maxBytes` is reached. The chunk is
  /// empty only if the cursor is exhausted. If it exceeds a [ReadLimit], it can be read again.
  public List<StoredKeyValue> next(int maxRows, long maxBytes) {
    return next(maxRows, maxBytes, query.projection() == Projection.FULL, this::project);
  }

  /// Makes the next chunk start at `key`, and lifts the limit.
  public void rewindTo(ByteString key) {
    remainingKeys = Long.MAX_VALUE;
    remainingRange = new KeyRange(key, query.range().end());
    exhausted = false;
  }

  private List<StoredKeyValue> project(KeySpace keys, List<Row> rows) {
    if (query.projection() != Projection.FULL) {
      return rows.stream()
          .map(row -> keys.project(row.key(), row.record(), query.projection()))
          .toList();
    }
    List<ByteString> values =
        ValueTable.getAll(keys.view(), rows.stream().map(Row::record).toList());
    List<StoredKeyValue> kvs = new ArrayList<>(rows.size());
    for (int i = 0; i < rows.size(); i++) {
      kvs.add(StoredKeyValue.of(rows.get(i).key(), rows.get(i).record(), values.get(i)));
    }
    return List.copyOf(kvs);
  }

  /// A key-value whose value may not have been loaded.
  ///
  /// @param omittedBytes the size of the value if it was left out of `kv`, otherwise 0
  public record Preview(StoredKeyValue kv, int omittedBytes) {}

  /// Like [#next], but does not load large values. Use this to compute the size of a response.
  public List<Preview> nextPreview(int maxRows, long maxBytes) {
    return next(
        maxRows,
        maxBytes,
        /* loadsValues= */ false,
        (keys, rows) -> rows.stream().map(row -> preview(keys, row)).toList());
  }

  private Preview preview(KeySpace keys, Row row) {
    StoredRecord record = row.record();
    return query.projection() == Projection.FULL && record.valueRef() != null
        ? new Preview(keys.project(row.key(), record, Projection.METADATA), record.valueSize())
        : new Preview(keys.project(row.key(), record, query.projection()), 0);
  }

  @SuppressWarnings("ArrayRecordComponent") // short-lived and never compared
  private record Row(byte[] key, StoredRecord record) {}

  private <T> List<T> next(
      int maxRows,
      long maxBytes,
      boolean loadsValues,
      BiFunction<KeySpace, List<Row>, List<T>> mapper) {
    Invariant.check(maxRows > 0, "maxRows must be positive: %d", maxRows);
    if (exhausted) {
      return List.of();
    }
    CachePolicy cachePolicy = bytesRead < MAX_CACHED_BYTES ? CachePolicy.FILL : CachePolicy.NO_FILL;
    KeyRange rangeBefore = remainingRange;
    long keysBefore = remainingKeys;
    try {
      List<T> chunk =
          source.withKeySpace(
              cachePolicy,
              keys -> mapper.apply(keys, readChunk(keys, maxRows, maxBytes, loadsValues)));
      if (exhausted) {
        remainingRange = query.range(); // drops the last key, which can be large
      }
      return chunk;
    } catch (ReadLimit.ExceededException e) {
      remainingRange = rangeBefore;
      remainingKeys = keysBefore;
      exhausted = false;
      truncated = false;
      throw e;
    }
  }

  /// A large value counts toward `maxBytes` only if it will be loaded, because each chunk costs a
  /// seek.
  private List<Row> readChunk(KeySpace keys, int maxRows, long maxBytes, boolean loadsValues) {
    List<Row> chunk = new ArrayList<>((int) Math.min(maxRows, remainingKeys));
    long bytes = 0;
    byte[] lastKey = null;
    try (LiveKeyIterator rows = keys.iterator(remainingRange)) {
      while (rows.next()) {
        if (query.isFiltered() && !query.matches(rows.record())) {
          continue;
        }
        if (remainingKeys == 0) {
          truncated = true;
          exhausted = true;
          return chunk;
        }
        if (lastKey != null && (chunk.size() == maxRows || bytes >= maxBytes)) {
          remainingRange = remainingRange.after(ByteString.copyFrom(lastKey));
          return chunk;
        }
        StoredRecord record = rows.record();
        lastKey = rows.key();
        chunk.add(new Row(lastKey, record));
        bytes +=
            lastKey.length
                + (loadsValues || record.valueRef() == null ? (long) record.valueSize() : 0);
        bytesRead += lastKey.length + (long) record.encodedSize();
        remainingKeys--;
      }
    }
    exhausted = true;
    return chunk;
  }
}
