package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.ArrayList;
import java.util.List;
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
  /// empty only if the cursor is exhausted.
  public List<KeyValue> next(int maxRows, long maxBytes) {
    return next(
        maxRows, maxBytes, (keys, key, record) -> keys.project(key, record, query.projection()));
  }

  /// A key-value whose value may not have been loaded.
  ///
  /// @param omittedBytes the size of the value if it was left out of `kv`, otherwise 0
  public record Preview(KeyValue kv, int omittedBytes) {}

  /// Like [#next], but does not load large values. Use this to compute the size of a response.
  public List<Preview> nextPreview(int maxRows, long maxBytes) {
    return next(
        maxRows,
        maxBytes,
        (keys, key, record) ->
            query.projection() == Projection.FULL && record.valueRef() != null
                ? new Preview(keys.project(key, record, Projection.METADATA), record.valueSize())
                : new Preview(keys.project(key, record, query.projection()), 0));
  }

  private interface RowMapper<T> {
    T map(KeySpace keys, byte[] key, StoredRecord record);
  }

  private <T> List<T> next(int maxRows, long maxBytes, RowMapper<T> mapper) {
    Invariant.check(maxRows > 0, "maxRows must be positive: %d", maxRows);
    if (exhausted) {
      return List.of();
    }
    CachePolicy cachePolicy = bytesRead < MAX_CACHED_BYTES ? CachePolicy.FILL : CachePolicy.NO_FILL;
    return source.withKeySpace(cachePolicy, keys -> readChunk(keys, maxRows, maxBytes, mapper));
  }

  private <T> List<T> readChunk(KeySpace keys, int maxRows, long maxBytes, RowMapper<T> mapper) {
    List<T> chunk = new ArrayList<>((int) Math.min(maxRows, remainingKeys));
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
        // Load the value only after the limit check: it can be large, and the next chunk would load
        // it again.
        StoredRecord record = rows.record();
        lastKey = rows.key();
        chunk.add(mapper.map(keys, lastKey, record));
        bytes += lastKey.length + (long) record.valueSize();
        bytesRead += lastKey.length + (long) record.encodedSize();
        remainingKeys--;
      }
    }
    exhausted = true;
    return chunk;
  }
}
