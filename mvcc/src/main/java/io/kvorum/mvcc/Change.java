package io.kvorum.mvcc;

import java.util.Optional;

/// A change to a single key, as seen by watchers.
///
/// @param keyValue the new key-value for a PUT; for a DELETE, only the key and mod revision are set
/// @param previous the live key-value before this revision, even if the revision modifies the key
///   twice
public record Change(Kind kind, KeyValue keyValue, Optional<KeyValue> previous) {
  /// The event type.
  public enum Kind {
    PUT,
    DELETE
  }
}
