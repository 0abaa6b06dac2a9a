package io.kvorum.mvcc;

import java.util.function.Function;

/// A view of a [ReadTxn] at its current revision or an earlier one. Valid while the transaction is
/// open. Not thread-safe.
///
/// A historical read outlasts a compaction of its revision for as long as the undo window retains
/// the history, and can then throw [RevisionOutOfRangeException]. Reads at the current revision
/// never do.
public final class ReadView {
  private final ReadTxn txn;
  private final Function<CachePolicy, KeySpace> keySpaceFactory;
  private final long revision;

  /// @param revision the revision being read
  ReadView(ReadTxn txn, Function<CachePolicy, KeySpace> keySpaceFactory, long revision) {
    this.txn = txn;
    this.keySpaceFactory = keySpaceFactory;
    this.revision = revision;
  }

  public RangeResult range(RangeQuery query) {
    return read(CachePolicy.FILL, keySpace -> RangeReader.read(keySpace, query));
  }

  /// Returns the number of live keys in `range`.
  public long count(KeyRange range) {
    return range(RangeQuery.all(range).withProjection(Projection.COUNT_ONLY)).count();
  }

  /// Returns the part of a sorted query's range that can hold its result.
  public KeyRange sortedPart(RangeQuery query) {
    return read(CachePolicy.FILL, keySpace -> RangeReader.sortedPart(keySpace, query));
  }

  /// Streams a range in key order. Use this for responses that are read twice and must not change
  /// between passes.
  public RangeCursor cursor(RangeQuery query) {
    return new RangeCursor(
        query,
        new RangeCursor.Source() {
          @Override
          public <T> T withKeySpace(CachePolicy cachePolicy, Function<KeySpace, T> body) {
            return ReadView.this.read(cachePolicy, body);
          }
        });
  }

  private <T> T read(CachePolicy cachePolicy, Function<KeySpace, T> body) {
    return txn.readChecked(revision, () -> body.apply(keySpaceFactory.apply(cachePolicy)));
  }
}
