package io.kvorum.standby;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.RequestRange;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.replica.kv.RangeConverter;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes one pass over the standby's keys, and compares them with the source's, a page at a time. A
/// difference from the member that the standby follows throws [SourceMismatchException].
///
/// Comparing all keys at one revision would fail on a large store, because the source could compact
/// that revision before the pass ends. Each page is instead read on both sides at whatever revision
/// the standby has at that moment. That is just as conclusive, because a range of keys that is
/// equal at one revision stays equal while both sides apply the same events.
///
/// For example, a pass compares the keys up to `/f` at revision 100, those up to `/p` at 104, and
/// the rest at 109. It succeeds even if the source compacts at 104 along the way. The pages' ranges
/// are adjacent, and cover all possible keys, so a key that only the source has is found too.
final class CopyVerifier {
  private static final Logger log = LoggerFactory.getLogger(CopyVerifier.class);

  /// Limits a page of large values, so that the source's response stays small.
  private static final int PAGE_BYTES = 1 << 20;

  /// The smallest key. As the end of a range, it means that the range has no upper bound.
  private static final ByteString NUL = ByteString.copyFrom(new byte[1]);

  private final MvccStore store;
  private final int pageKeys;
  private final PageCheck check;
  private final long startRevision;
  private ByteString nextKey = NUL;
  private boolean isDone;

  /// A further check of each page that has been found equal on the member that the standby follows.
  @FunctionalInterface
  interface PageCheck {
    /// Returns true if the page is done, or false to have it compared again at a later revision.
    boolean accept(Get page, long revision, List<KeyValue> keys);
  }

  /// Begins a pass over all keys.
  CopyVerifier(MvccStore store, int pageKeys, PageCheck check) {
    this.check = check;
    this.store = store;
    this.pageKeys = pageKeys;
    this.startRevision = store.currentRevision();
  }

  long startRevision() {
    return startRevision;
  }

  boolean isDone() {
    return isDone;
  }

  /// Compares the next page.
  ///
  /// @return false if the page has to be compared again, because the source has compacted the
  ///   standby's revision, or because the [PageCheck] has asked for that
  @CanIgnoreReturnValue
  boolean comparePage(SourceCluster source) {
    long revision;
    List<KeyValue> expected;
    boolean isLast;
    try (ReadTxn txn = store.read()) {
      revision = txn.currentRevision();
      RangeCursor cursor = txn.cursor(RangeQuery.all(io.kvorum.mvcc.KeyRange.of(nextKey, NUL)), 0);
      expected = cursor.next(pageKeys, PAGE_BYTES).stream().map(RangeConverter::toProto).toList();
      isLast = cursor.isExhausted();
    }
    ByteString end = isLast ? NUL : RequestRange.successor(expected.getLast().getKey());
    Get page = Get.of(new RequestRange(nextKey, end)).limit(expected.size() + 1L);
    Optional<RangeResponse> actual = source.readPage(page, revision, expected);
    if (actual.isEmpty()) {
      return false;
    }
    compare(expected, actual.get().getKvsList(), revision);
    if (!check.accept(page, revision, expected)) {
      return false;
    }
    nextKey = end;
    isDone = isLast;
    return true;
  }

  /// Compares the number of keys, unless the source has compacted the standby's revision.
  void compareCount(SourceCluster source) {
    long revision = store.currentRevision();
    Optional<RangeResponse> count = source.read(Get.of(RequestRange.all()).countOnly(), revision);
    if (count.isPresent() && count.get().getCount() != store.liveKeyCount()) {
      throw new SourceMismatchException(
          "at revision %d, the source has %d keys and the standby has %d"
              .formatted(revision, count.get().getCount(), store.liveKeyCount()));
    }
  }

  /// Returns the standby's current version of a key, or an empty list if it does not have the key.
  static List<KeyValue> read(MvccStore store, ByteString key) {
    try (ReadTxn txn = store.read()) {
      return txn.range(RangeQuery.all(io.kvorum.mvcc.KeyRange.single(key)), 0).kvs().stream()
          .map(RangeConverter::toProto)
          .toList();
    }
  }

  private static void compare(List<KeyValue> expected, List<KeyValue> actual, long revision) {
    for (int i = 0; i < Math.max(expected.size(), actual.size()); i++) {
      if (i == expected.size() || i == actual.size() || !expected.get(i).equals(actual.get(i))) {
        throw mismatch((i < expected.size() ? expected : actual).get(i).getKey(), revision);
      }
    }
  }

  /// Logs the key that differs, and returns an exception that does not name it, because any user
  /// can read the exception's message in the status.
  static SourceMismatchException mismatch(ByteString key, long revision) {
    log.atError()
        .addKeyValue("key", TextFormat.escapeBytes(key))
        .addKeyValue("revision", revision)
        .log("the source differs from the standby at or near this key");
    return new SourceMismatchException(
        "the source's keys contradict those that the standby has at revision " + revision);
  }
}
