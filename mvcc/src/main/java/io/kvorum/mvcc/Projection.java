package io.kvorum.mvcc;

/// Selects the fields that a range response includes for each key.
public enum Projection {
  FULL,
  /// Everything except values.
  METADATA,
  /// Everything except values and leases.
  KEYS_ONLY,
  /// Only the key count. The limit, filters and sort order are ignored.
  COUNT_ONLY
}
