package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.StoredRecord;

/// The parameters of a range request, excluding the revision (etcd API: KV.Range).
///
/// @param limit the maximum number of keys to return; 0 or less means unlimited
/// @param minModRevision the first of four inclusive revision filters; 0 disables a filter, but a
///   negative value does not
public record RangeQuery(
    KeyRange range,
    long limit,
    SortOrder order,
    SortTarget target,
    long minModRevision,
    long maxModRevision,
    long minCreateRevision,
    long maxCreateRevision,
    Projection projection) {

  /// Returns a query for all key-values in `range`, in key order.
  public static RangeQuery all(KeyRange range) {
    return new RangeQuery(range, 0, SortOrder.NONE, SortTarget.KEY, 0, 0, 0, 0, Projection.FULL);
  }

  public RangeQuery withRange(KeyRange keys) {
    return new RangeQuery(
        keys,
        limit,
        order,
        target,
        minModRevision,
        maxModRevision,
        minCreateRevision,
        maxCreateRevision,
        projection);
  }

  public RangeQuery withLimit(long keys) {
    return new RangeQuery(
        range,
        keys,
        order,
        target,
        minModRevision,
        maxModRevision,
        minCreateRevision,
        maxCreateRevision,
        projection);
  }

  public RangeQuery withSort(SortTarget sortTarget, SortOrder direction) {
    return new RangeQuery(
        range,
        limit,
        direction,
        sortTarget,
        minModRevision,
        maxModRevision,
        minCreateRevision,
        maxCreateRevision,
        projection);
  }

  public RangeQuery withModRevisionRange(long min, long max) {
    return new RangeQuery(
        range, limit, order, target, min, max, minCreateRevision, maxCreateRevision, projection);
  }

  public RangeQuery withCreateRevisionRange(long min, long max) {
    return new RangeQuery(
        range, limit, order, target, minModRevision, maxModRevision, min, max, projection);
  }

  public RangeQuery withProjection(Projection newProjection) {
    return new RangeQuery(
        range,
        limit,
        order,
        target,
        minModRevision,
        maxModRevision,
        minCreateRevision,
        maxCreateRevision,
        newProjection);
  }

  /// Returns whether any revision filter is set.
  public boolean isFiltered() {
    return minModRevision != 0
        || maxModRevision != 0
        || minCreateRevision != 0
        || maxCreateRevision != 0;
  }

  /// A client-visible etcd quirk: without an explicit sort order, only the first limit + 1 keys in
  /// key order are sorted.
  public boolean appliesLimitBeforeSort() {
    return order == SortOrder.NONE && !isFiltered();
  }

  /// Returns whether a live record matches all revision filters.
  boolean matches(StoredRecord record) {
    return (minModRevision == 0 || record.modRevision() >= minModRevision)
        && (maxModRevision == 0 || record.modRevision() <= maxModRevision)
        && (minCreateRevision == 0 || record.createRevision() >= minCreateRevision)
        && (maxCreateRevision == 0 || record.createRevision() <= maxCreateRevision);
  }

  /// Returns whether results are requested in storage order.
  public boolean isInKeyOrder() {
    return target == SortTarget.KEY && order != SortOrder.DESCEND;
  }
}
