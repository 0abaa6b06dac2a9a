package io.kvorum.e2e.crash;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/// Records which writes were acknowledged and which have an unknown outcome. Thread-safe.
final class WriteJournal {
  /// A change as it must appear in the history.
  ///
  /// @param value empty for a delete
  record Change(String key, String value, boolean isDelete) {}

  private final ConcurrentSkipListMap<Long, List<Change>> byRevision =
      new ConcurrentSkipListMap<>();
  private final ConcurrentHashMap<String, List<Change>> unknownByValue = new ConcurrentHashMap<>();

  void recordAcknowledged(long revision, List<Change> changes) {
    List<Change> before = byRevision.putIfAbsent(revision, List.copyOf(changes));
    if (before != null) {
      throw new IllegalStateException(
          "revision " + revision + " was acknowledged twice: " + before + " and " + changes);
    }
  }

  /// Records a request with an unknown outcome, identified by its first value.
  void recordUnknown(List<Change> changes) {
    unknownByValue.put(changes.getFirst().value(), List.copyOf(changes));
  }

  long lastRevision() {
    return byRevision.isEmpty() ? 1 : byRevision.lastKey();
  }

  int count() {
    return byRevision.size();
  }

  /// Checks the server's history and returns the violations. Each acknowledged revision must
  /// contain exactly the acknowledged changes. Every other revision must match a request with an
  /// unknown outcome, each at most once.
  List<String> compare(Map<Long, List<Change>> history) {
    List<String> violations = new ArrayList<>();
    byRevision.forEach(
        (revision, changes) -> {
          if (!changes.equals(history.get(revision))) {
            violations.add(
                "revision %d: acknowledged %s, found %s"
                    .formatted(revision, changes, history.get(revision)));
          }
        });
    Map<String, Long> seen = new ConcurrentHashMap<>();
    history.forEach(
        (revision, changes) -> {
          if (!byRevision.containsKey(revision)) {
            String name = changes.getFirst().value();
            if (!changes.equals(unknownByValue.get(name))) {
              violations.add("revision %d: nobody asked for %s".formatted(revision, changes));
            } else if (seen.put(name, revision) != null) {
              violations.add("revision %d: %s was done twice".formatted(revision, changes));
            }
          }
        });
    return violations;
  }
}
