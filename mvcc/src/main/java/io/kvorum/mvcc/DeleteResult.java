package io.kvorum.mvcc;

import java.util.List;

/// The result of a range delete.
///
/// @param previous the deleted key-values in key order; empty unless requested
public record DeleteResult(long count, List<KeyValue> previous) {
  public DeleteResult {
    previous = List.copyOf(previous);
  }
}
