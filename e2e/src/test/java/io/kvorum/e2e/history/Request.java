package io.kvorum.e2e.history;

import java.util.List;

/// A client request. Written values are unique within a history, so each value identifies its
/// write.
public sealed interface Request {
  /// A request that may modify keys.
  sealed interface Write extends Request {
    /// The changes that it applies, in a single revision, if it succeeds.
    List<Change> changes();
  }

  record Put(String key, String value) implements Write {
    @Override
    public List<Change> changes() {
      return List.of(Change.put(key, value));
    }
  }

  record Delete(String key) implements Write {
    @Override
    public List<Change> changes() {
      return List.of(Change.delete(key));
    }
  }

  /// An unconditional transaction that puts several keys.
  record PutAll(List<Change> changes) implements Write {
    public PutAll {
      changes = List.copyOf(changes);
      if (changes.isEmpty() || changes.stream().anyMatch(change -> change.value().isEmpty())) {
        throw new IllegalArgumentException("expected one or more puts: " + changes);
      }
    }
  }

  /// A transaction that puts a value if the key's mod revision matches. Revision 0 requires that
  /// the key not exist.
  record CompareAndPut(String key, long expectedModRevision, String value) implements Write {
    @Override
    public List<Change> changes() {
      return List.of(Change.put(key, value));
    }
  }

  /// Reads the keys in `[from, to)`.
  ///
  /// @param isSerializable whether the response may be stale
  record Range(String from, String to, boolean isSerializable) implements Request {
    public static Range singleKey(String key) {
      return new Range(key, key + "\0", false);
    }
  }

  /// Reads the keys in `[from, to)` at a past, uncompacted revision. The response header still
  /// carries the current revision.
  record HistoricalRange(String from, String to, long revision) implements Request {}
}
