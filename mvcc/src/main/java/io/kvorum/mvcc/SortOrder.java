package io.kvorum.mvcc;

/// The sort order of a range response (etcd API: RangeRequest.SortOrder).
public enum SortOrder {
  /// Key order. With any other sort target, ascending, with the limit applied before sorting.
  NONE,
  ASCEND,
  DESCEND
}
