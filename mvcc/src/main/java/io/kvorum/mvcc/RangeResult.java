package io.kvorum.mvcc;

import java.util.List;

/// The result of a [RangeQuery].
///
/// @param more whether the limit excluded keys that matched the filters
/// @param count the number of live keys in the whole range, ignoring the limit and filters
public record RangeResult(List<StoredKeyValue> kvs, boolean more, long count) {
  public static final RangeResult EMPTY = new RangeResult(List.of(), false, 0);

  public RangeResult {
    kvs = List.copyOf(kvs);
  }
}
