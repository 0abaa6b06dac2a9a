package io.kvorum.mvcc;

/// The field to sort a range response by (etcd API: RangeRequest.SortTarget).
public enum SortTarget {
  KEY,
  VERSION,
  CREATE,
  MOD,
  VALUE
}
