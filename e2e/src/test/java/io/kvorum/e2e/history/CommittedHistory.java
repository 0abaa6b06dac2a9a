package io.kvorum.e2e.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/// Every revision that a cluster committed, read back after a test. It defines the order in which
/// changes took effect.
public final class CommittedHistory {
  private final NavigableMap<Long, List<Change>> revisions = new TreeMap<>();
  private final Map<String, List<Long>> revisionsByKey = new HashMap<>();

  /// Adds a revision with its changes.
  public CommittedHistory add(long revision, List<Change> changes) {
    revisions.put(revision, List.copyOf(changes));
    for (Change change : changes) {
      revisionsByKey.computeIfAbsent(change.key(), _ -> new ArrayList<>()).add(revision);
    }
    return this;
  }

  NavigableMap<Long, List<Change>> revisions() {
    return revisions;
  }

  /// Returns the revisions that changed any of the keys.
  List<Long> revisionsOf(List<String> keys) {
    return keys.stream()
        .flatMap(key -> revisionsByKey.getOrDefault(key, List.of()).stream())
        .distinct()
        .toList();
  }

  List<Change> changesAt(long revision) {
    return revisions.getOrDefault(revision, List.of());
  }

  /// Reconstructs the key space at successive revisions.
  final class Replay {
    private final NavigableMap<String, ObservedKeyValue> keys = new TreeMap<>();
    private long revision;

    /// Advances to `targetRevision`, which must not decrease between calls, and returns the key
    /// space at that revision.
    NavigableMap<String, ObservedKeyValue> advanceTo(long targetRevision) {
      for (var next : revisions.subMap(revision, false, targetRevision, true).entrySet()) {
        next.getValue().forEach(change -> apply(next.getKey(), change));
      }
      revision = targetRevision;
      return keys;
    }

    private void apply(long modRevision, Change change) {
      String key = change.key();
      if (change.value().isEmpty()) {
        keys.remove(key);
        return;
      }
      ObservedKeyValue previous = keys.get(key);
      long createRevision = previous == null ? modRevision : previous.createRevision();
      long version = previous == null ? 1 : previous.version() + 1;
      keys.put(
          key,
          new ObservedKeyValue(key, change.value().get(), createRevision, modRevision, version));
    }
  }
}
