package io.kvorum.e2e.history;

import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/// All revisions that a cluster has had, as they are read back after a test. They give the order in
/// which the changes took effect.
public final class CommittedHistory {
  private final NavigableMap<Long, List<Change>> revisions = new TreeMap<>();

  /// Adds a revision with its changes.
  public CommittedHistory add(long revision, List<Change> changes) {
    revisions.put(revision, List.copyOf(changes));
    return this;
  }

  NavigableMap<Long, List<Change>> revisions() {
    return revisions;
  }

  List<Change> at(long revision) {
    return revisions.getOrDefault(revision, List.of());
  }

  /// Shows the keys as they were at one revision after the other. It can only go forward.
  final class Replay {
    private final NavigableMap<String, ObservedKeyValue> keys = new TreeMap<>();
    private long revision;

    /// Moves on to the revision `wanted`, which must not be lower than the last one, and returns
    /// the keys at that revision.
    NavigableMap<String, ObservedKeyValue> to(long wanted) {
      for (var next : revisions.subMap(revision, false, wanted, true).entrySet()) {
        next.getValue().forEach(change -> apply(next.getKey(), change));
      }
      revision = wanted;
      return keys;
    }

    private void apply(long at, Change change) {
      String key = change.key();
      if (change.value().isEmpty()) {
        keys.remove(key);
        return;
      }
      ObservedKeyValue before = keys.get(key);
      long created = before == null ? at : before.createRevision();
      long version = before == null ? 1 : before.version() + 1;
      keys.put(key, new ObservedKeyValue(key, change.value().get(), created, at, version));
    }
  }
}
