package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/// Streams a range in chunks, in key order and at a single revision. Chunks are read either from a
/// pinned state ([ReadPoint#cursor]) or each from the latest state ([ReadTxn#cursor]). Only the
/// first [#CACHED_BYTES] populate the block cache. Not thread-safe.
public final class RangeCursor {
  /// A small fraction of the cache, but more than a typical page of results.
  static final long CACHED_BYTES = 4 << 20;

  private final RangeQuery query;
  private final Source source;
  private KeyRange rest;
  private long left;
  private long readBytes;
  private boolean exhausted;
  private boolean cut;

  RangeCursor(RangeQuery query, Source source) {
    Invariant.check(
        query.isInKeyOrder(), "a cursor only supports key order, not %s", query.target());
    this.query = query;
    this.source = source;
    this.rest = query.range();
    this.left = query.limit() > 0 ? query.limit() : Long.MAX_VALUE;
    this.exhausted = rest.isEmpty() || query.projection() == Projection.COUNT_ONLY;
  }

  /// Provides the key space for each chunk. Its contents are the same regardless of the underlying
  /// view.
  interface Source {
    <T> T reading(Caching caching, Function<KeySpace, T> body);
  }

  /// Returns whether all keys up to the limit have been returned.
  public boolean isExhausted() {
    return exhausted;
  }

  /// Returns whether the limit truncated the result. Valid once the cursor is exhausted.
  public boolean more() {
    return cut;
  }

  /// Returns the number of live keys in the whole range, ignoring the limit. A few hundred keys at
  /// the range boundaries are scanned, without filling the block cache, since their values can be
  /// large.
  public long count() {
    RangeQuery counting = RangeQuery.all(query.range()).withProjection(Projection.COUNT_ONLY);
    return source.reading(Caching.PASSED, keys -> RangeReader.read(keys, counting)).count();
  }

  /// Returns the next chunk, stopping at `maxRows` keys or once `maxBytes` is reached. The chunk is
  /// empty only if the cursor is exhausted.
  public List<KeyValue> next(int maxRows, long maxBytes) {
    Invariant.check(maxRows > 0, "a chunk cannot have %d rows", maxRows);
    if (exhausted) {
      return List.of();
    }
    Caching caching = readBytes < CACHED_BYTES ? Caching.KEPT : Caching.PASSED;
    return source.reading(caching, keys -> chunk(keys, maxRows, maxBytes));
  }

  private List<KeyValue> chunk(KeySpace keys, int maxRows, long maxBytes) {
    List<KeyValue> chunk = new ArrayList<>((int) Math.min(maxRows, left));
    long bytes = 0;
    byte[] last = null;
    try (LiveRows rows = keys.rows(rest)) {
      while (rows.next()) {
        if (query.isFiltered() && !query.passes(rows.record())) {
          continue;
        }
        if (left == 0) {
          cut = true;
          exhausted = true;
          return chunk;
        }
        if (last != null && (chunk.size() == maxRows || bytes >= maxBytes)) {
          rest = rest.after(ByteString.copyFrom(last));
          return chunk;
        }
        // Load the value only after the limit check: it can be large, and the next chunk would load
        // it again.
        StoredRecord live = rows.record();
        last = rows.key();
        chunk.add(project(last, live));
        long size = last.length + (long) live.valueSize();
        bytes += size;
        readBytes += size;
        left--;
      }
    }
    exhausted = true;
    return chunk;
  }

  private KeyValue project(byte[] key, StoredRecord live) {
    KeyValue kv = KeyValue.of(key, live);
    return query.projection() == Projection.KEYS_ONLY ? kv.keyOnly() : kv;
  }
}
