package io.kvorum.mvcc;

/// The sort order of a range response (etcd API: RangeRequest.SortOrder).
public enum SortOrder {
  /// Key order by default. With any other sort target, results are sorted in ascending order after
  /// the limit is applied.
  NONE,
  ASCEND,
  DESCEND
}
