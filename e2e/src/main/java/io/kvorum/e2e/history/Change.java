package io.kvorum.e2e.history;

import java.util.Optional;

/// The change of one key in one revision.
///
/// @param value empty if the key was deleted
public record Change(String key, Optional<String> value) {
  public static Change put(String key, String value) {
    return new Change(key, Optional.of(value));
  }

  public static Change delete(String key) {
    return new Change(key, Optional.empty());
  }
}
