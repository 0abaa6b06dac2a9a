package io.kvorum.e2e.history;

import java.util.List;

/// A request of a client. Every written value is unique in a history, so a value identifies the
/// write that made it.
public sealed interface Request {
  /// A request that may change keys.
  sealed interface Write extends Request {
    /// The changes that it makes if it succeeds. All of them are made in one revision.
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

  /// A transaction without conditions that puts one value under each of several keys.
  record PutAll(List<Change> changes) implements Write {
    public PutAll {
      changes = List.copyOf(changes);
      if (changes.isEmpty() || changes.stream().anyMatch(change -> change.value().isEmpty())) {
        throw new IllegalArgumentException("puts of " + changes);
      }
    }
  }

  /// A transaction that puts a value if the key was last modified at this revision. Revision 0
  /// means that the key must not exist.
  record CompareAndPut(String key, long expectedModRevision, String value) implements Write {
    @Override
    public List<Change> changes() {
      return List.of(Change.put(key, value));
    }
  }

  /// Reads every key in `[from, to)`.
  ///
  /// @param isSerializable whether the answer may be out of date
  record Range(String from, String to, boolean isSerializable) implements Request {
    public static Range ofKey(String key) {
      return new Range(key, key + "\0", false);
    }
  }

  /// Reads every key in `[from, to)` as it was at a revision that is not compacted. The header of
  /// the answer still names the newest revision.
  record HistoricalRange(String from, String to, long revision) implements Request {}
}
