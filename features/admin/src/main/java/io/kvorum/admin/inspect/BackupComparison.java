package io.kvorum.admin.inspect;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.KvClient;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.proto.admin.RevisionTime;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/// Finds the selected keys whose values differ between a backup and a live cluster, in key order.
///
/// Neither side may fit in memory, so both are read in pages. Pages of the two sides end at
/// different keys, and a key counts as missing from one side only if that side has been read past
/// it. Each call of [#next] therefore reads a page of the backup, reads the same range from the
/// cluster, and compares only the part that both pages cover. For example, with three keys to a
/// page:
///
/// ```
/// backup    a     c     e  |  g
/// cluster   a  b  c  |  d  e
/// ```
///
/// The backup's page reaches `e`, but the cluster's only `c`. The comparison finds that `b` is new,
/// and the next one starts after `c`.
///
/// Each page of the cluster is read at its current revision, so compactions do not affect the
/// comparison, but the pages do not form a consistent snapshot.
final class BackupComparison {
  /// The number of keys that are read from each side at a time. A Range request cannot limit its
  /// bytes, so a much larger page could be a huge response. A much smaller one would multiply the
  /// round trips.
  private static final int PAGE_KEYS = 64;

  private static final int PAGE_BYTES = 4 << 20;

  private final MvccStore backup;
  private final long revision;
  private final Selection selection;
  private final KvClient cluster;
  private final Deque<KeyRange> remaining;
  private ResponseHeader header = ResponseHeader.getDefaultInstance();
  private long firstRevision;

  /// A key whose value in the backup, `saved`, is not its value in the cluster, `current`. At most
  /// one of them is absent.
  record Difference(
      ByteString key, Optional<StoredKeyValue> saved, Optional<StoredKeyValue> current) {}

  BackupComparison(MvccStore backup, long revision, Selection selection, KvClient cluster) {
    this.backup = backup;
    this.revision = revision;
    this.selection = selection;
    this.cluster = cluster;
    this.remaining = new ArrayDeque<>(selection.ranges());
  }

  RevisionTime backupRevision() {
    return RevisionTime.newBuilder().setRevision(revision).build();
  }

  /// Returns the header of the latest page.
  ResponseHeader header() {
    return header;
  }

  /// Returns the cluster's revision at the first page.
  long firstRevision() {
    return firstRevision;
  }

  boolean isDone() {
    return remaining.isEmpty();
  }

  /// Compares the next page, which can have no differences.
  List<Difference> next() {
    KeyRange range = remaining.removeFirst();
    NavigableMap<ByteString, StoredKeyValue> saved = new TreeMap<>(KEY_ORDER);
    NavigableMap<ByteString, StoredKeyValue> current = new TreeMap<>(KEY_ORDER);
    KeyRange page = readCluster(readBackup(range, saved), current);
    if (!page.equals(range)) {
      remaining.addFirst(new KeyRange(page.end().orElseThrow(), range.end()));
    }

    NavigableSet<ByteString> keys = new TreeSet<>(saved.navigableKeySet());
    keys.addAll(current.keySet());
    return keys.stream()
        .filter(key -> page.contains(key) && selection.contains(key))
        .map(key ->
            new Difference(
                key, Optional.ofNullable(saved.get(key)), Optional.ofNullable(current.get(key))))
        .filter(key ->
            !key.saved()
                .map(StoredKeyValue::value)
                .equals(key.current().map(StoredKeyValue::value)))
        .filter(key -> !selection.onlyDeleted() || key.current().isEmpty())
        .toList();
  }

  /// Reads the backup's first page of `range` into `keys`, and returns the part of the range that
  /// the page covers.
  private KeyRange readBackup(KeyRange range, NavigableMap<ByteString, StoredKeyValue> keys) {
    try (ReadTxn txn = backup.read()) {
      RangeCursor cursor = txn.cursor(RangeQuery.all(range), revision);
      while (keys.isEmpty() && !cursor.isExhausted()) {
        cursor.next(PAGE_KEYS, PAGE_BYTES).forEach(kv -> keys.put(kv.key(), kv));
      }
      return cursor.isExhausted() ? range : through(range, keys.lastKey());
    }
  }

  /// Reads the cluster's first page of `range` into `keys`, and returns the part of the range that
  /// the page covers.
  private KeyRange readCluster(KeyRange range, NavigableMap<ByteString, StoredKeyValue> keys) {
    ByteString unbounded = ByteString.copyFrom(new byte[] {0});
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(range.start().isEmpty() ? unbounded : range.start())
            .setRangeEnd(range.isSingleKey() ? ByteString.EMPTY : range.end().orElse(unbounded))
            .setLimit(PAGE_KEYS)
            .build();
    RangeResponse response = cluster.get(new Get(request)).join();
    header = response.getHeader();
    firstRevision = firstRevision == 0 ? header.getRevision() : firstRevision;
    for (var kv : response.getKvsList()) {
      keys.put(
          kv.getKey(),
          new StoredKeyValue(
              kv.getKey(),
              kv.getValue(),
              kv.getCreateRevision(),
              kv.getModRevision(),
              kv.getVersion(),
              kv.getLease()));
    }
    return response.getMore() ? through(range, keys.lastKey()) : range;
  }

  private static KeyRange through(KeyRange range, ByteString lastKey) {
    return new KeyRange(range.start(), KeyRange.single(lastKey).end());
  }
}
