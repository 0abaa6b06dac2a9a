package io.kvorum.client;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.Get;
import io.kvorum.proto.etcd.RangeRequest.SortOrder;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.proto.etcd.RangeResponse;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/// The implementation of [Scan]. Servers limit a page by its number of keys, not its size, so each
/// limit is estimated from the previous page, and lowered if the response turns out too large.
final class PagedScan<K, V> implements Scan<K, V> {
  private static final long FIRST_PAGE_KEYS = 128;
  private static final long MAX_PAGE_KEYS = 4096;
  private static final long TARGET_PAGE_BYTES = 2 << 20;
  private static final int SHRINK_FACTOR = 8;

  private final StoreReader<K, V> reader;
  private final Get range;
  private final long maxKeys;
  private final AtomicReference<@Nullable RangeResponse> firstPage = new AtomicReference<>();

  PagedScan(StoreReader<K, V> reader, Get range, long maxKeys) {
    this.reader = reader;
    this.range = range;
    this.maxKeys = maxKeys;
  }

  private RangeResponse firstPage() {
    if (firstPage.get() == null) {
      firstPage.compareAndSet(null, readPage(range, Math.min(FIRST_PAGE_KEYS, maxKeys)));
    }
    return requireNonNull(firstPage.get());
  }

  /// Returns the range at the scan's revision, if it has one yet.
  private Get pinnedRange() {
    RangeResponse page = firstPage.get();
    return page == null || range.request().getRevision() > 0
        ? range
        : range.revision(page.getHeader().getRevision());
  }

  private boolean isDescending() {
    return range.request().getSortOrder() == SortOrder.DESCEND;
  }

  @Override
  public long revision() {
    var unused = firstPage();
    return pinnedRange().request().getRevision();
  }

  @Override
  public Scan<K, V> limit(long limit) {
    if (limit <= 0) {
      throw new IllegalArgumentException("maxKeys must be positive: " + limit);
    }
    return new PagedScan<>(reader, pinnedRange(), Math.min(limit, maxKeys));
  }

  @Override
  public Scan<K, V> reversed() {
    SortOrder order = isDescending() ? SortOrder.NONE : SortOrder.DESCEND;
    return new PagedScan<>(reader, pinnedRange().sorted(SortTarget.KEY, order), maxKeys);
  }

  @Override
  public Stream<K> keys() {
    Iterator<K> keys =
        new PagedScan<>(reader, pinnedRange().keysOnly(), maxKeys)
            .iterator(stored -> reader.keyspace().decodeKey(stored.getKey()));
    int characteristics = Spliterator.ORDERED | Spliterator.NONNULL;
    return StreamSupport.stream(Spliterators.spliteratorUnknownSize(keys, characteristics), false);
  }

  @Override
  public Iterator<KeyValue<K, V>> iterator() {
    return iterator(reader.keyspace()::decode);
  }

  private <T> Iterator<T> iterator(Function<io.kvorum.proto.mvcc.KeyValue, T> decode) {
    return new Iterator<>() {
      private RangeResponse page = firstPage();
      private int index;
      private long remaining = maxKeys;

      @Override
      public boolean hasNext() {
        if (index == page.getKvsCount() && page.getMore() && remaining > 0) {
          page = readPageAfter(page, remaining);
          index = 0;
        }
        return index < page.getKvsCount();
      }

      @Override
      public T next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        remaining--;
        return decode.apply(page.getKvs(index++));
      }
    };
  }

  private RangeResponse readPageAfter(RangeResponse previous, long remaining) {
    int keys = previous.getKvsCount();
    long fitting = TARGET_PAGE_BYTES * keys / previous.getSerializedSize();
    long wanted = Math.min(remaining, Math.min(2L * keys, MAX_PAGE_KEYS));
    long limit = Math.max(1, Math.min(fitting, wanted));
    ByteString lastKey = previous.getKvs(keys - 1).getKey();
    Get rest = isDescending() ? pinnedRange().before(lastKey) : pinnedRange().after(lastKey);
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

  private RangeResponse readPage(Get rest, long pageKeys) {
    for (long limit = pageKeys; ; limit = Math.max(1, limit / SHRINK_FACTOR)) {
      try {
        return reader.read(rest.limit(limit));
      } catch (ClientException e) {
        if (e.reason() != Reason.TOO_LARGE || limit == 1) {
          throw e;
        }
      }
    }
  }
}
