package io.kvorum.mvcc;

import java.util.List;

/// The result of a range delete.
///
/// @param prevKvs the deleted key-values in key order; empty unless requested
public record DeleteResult(long count, List<KeyValue> prevKvs) {
  public DeleteResult {
    prevKvs = List.copyOf(prevKvs);
  }
}
