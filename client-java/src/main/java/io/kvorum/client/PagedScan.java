package io.kvorum.client;

import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.Get;
import io.kvorum.proto.etcd.RangeResponse;
import java.util.Iterator;
import java.util.NoSuchElementException;

/// The implementation of [Scan]. Servers limit a page by its number of keys, not its size, so each
/// limit is estimated from the previous page, and lowered if the response turns out too large.
final class PagedScan<K, V> implements Scan<K, V> {
  private static final long FIRST_PAGE_KEYS = 128;
  private static final long MAX_PAGE_KEYS = 4096;
  private static final long TARGET_PAGE_BYTES = 2 << 20;
  private static final int SHRINK_FACTOR = 8;

  private final StoreReader<K, V> reader;
  private final RangeResponse firstPage;
  private final Get atRevision;

  /// Reads the first page of `range`.
  PagedScan(StoreReader<K, V> reader, Get range) {
    this.reader = reader;
    this.firstPage = readPage(range, FIRST_PAGE_KEYS);
    this.atRevision =
        range.request().getRevision() > 0
            ? range
            : range.revision(firstPage.getHeader().getRevision());
  }

  @Override
  public long revision() {
    return atRevision.request().getRevision();
  }

  @Override
  public Iterator<KeyValue<K, V>> iterator() {
    return new Iterator<>() {
      private RangeResponse page = firstPage;
      private int index;

      @Override
      public boolean hasNext() {
        if (index == page.getKvsCount() && page.getMore()) {
          page = readPageAfter(page);
          index = 0;
        }
        return index < page.getKvsCount();
      }

      @Override
      public KeyValue<K, V> next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        return reader.keyspace().decode(page.getKvs(index++));
      }
    };
  }

  private RangeResponse readPageAfter(RangeResponse previous) {
    int keys = previous.getKvsCount();
    long fitting = TARGET_PAGE_BYTES * keys / previous.getSerializedSize();
    long limit = Math.max(1, Math.min(fitting, Math.min(2L * keys, MAX_PAGE_KEYS)));
    Get rest = atRevision.after(previous.getKvs(keys - 1).getKey());
    try {
      return readPage(rest, limit);
    } catch (ClientException e) {
      if (e.reason() != Reason.FUTURE_REVISION) {
        throw e;
      }
      // A stale read has reached a member that lags behind the one that served the first page.
      return readPage(rest.linearizable(), limit);
    }
  }

  private RangeResponse readPage(Get range, long maxKeys) {
    for (long limit = maxKeys; ; limit = Math.max(1, limit / SHRINK_FACTOR)) {
      try {
        return reader.read(range.limit(limit));
      } catch (ClientException e) {
        if (e.reason() != Reason.TOO_LARGE || limit == 1) {
          throw e;
        }
      }
    }
  }
}
