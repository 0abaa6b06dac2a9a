package io.kvorum.e2e.history;

import java.util.Optional;

/// A put or delete of one key.
///
/// @param value empty for a delete
public record Change(String key, Optional<String> value) {
  public static Change put(String key, String value) {
    return new Change(key, Optional.of(value));
  }

  public static Change delete(String key) {
    return new Change(key, Optional.empty());
  }
}
