package io.kvorum.mvcc;

import java.util.function.Function;

/// A view of a [ReadTxn] at its current revision or an earlier one. Valid while the transaction is
/// open. Not thread-safe.
///
/// Historical reads can throw [RevisionRefused] once their revision has been compacted. Reads at
/// the current revision never do.
public final class ReadPoint {
  private final ReadTxn txn;
  private final Function<Caching, KeySpace> keys;
  private final long revision;

  /// @param revision reads fail once this revision is compacted
  ReadPoint(ReadTxn txn, Function<Caching, KeySpace> keys, long revision) {
    this.txn = txn;
    this.keys = keys;
    this.revision = revision;
  }

  public RangeResult range(RangeQuery query) {
    return reading(Caching.KEPT, space -> RangeReader.read(space, query));
  }

  /// Returns the number of live keys in `range`.
  public long count(KeyRange range) {
    return range(RangeQuery.all(range).withProjection(Projection.COUNT_ONLY)).count();
  }

  /// Streams a range in key order. Use this for responses that are read twice and must not change
  /// between passes.
  public RangeCursor cursor(RangeQuery query) {
    return new RangeCursor(
        query,
        new RangeCursor.Source() {
          @Override
          public <T> T reading(Caching caching, Function<KeySpace, T> body) {
            return ReadPoint.this.reading(caching, body);
          }
        });
  }

  private <T> T reading(Caching caching, Function<KeySpace, T> body) {
    return txn.guarded(revision, () -> body.apply(keys.apply(caching)));
  }
}
