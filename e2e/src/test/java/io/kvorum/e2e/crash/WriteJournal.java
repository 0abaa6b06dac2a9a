package io.kvorum.e2e.crash;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/// Records which writes were acknowledged and which have an unknown outcome. Thread-safe.
final class WriteJournal {
  /// A change as it must appear in the history.
  ///
  /// @param value the label of the value (see [io.kvorum.e2e.Values]); empty for a delete
  record Change(String key, String value, boolean isDelete) {}

  private final ConcurrentSkipListMap<Long, List<Change>> byRevision =
      new ConcurrentSkipListMap<>();
  private final ConcurrentHashMap<String, List<Change>> unknownByValue = new ConcurrentHashMap<>();
  private long completeRevision = 1;
  private volatile long compactedRevision = 1;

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

  /// Records the writes with an unknown outcome that `history` shows to have been applied. The
  /// others must never appear.
  void resolveUnknown(Map<Long, List<Change>> history) {
    history.forEach(byRevision::putIfAbsent);
    unknownByValue.clear();
  }

  /// Returns the revision up to which all writes are known.
  synchronized long completeRevision() {
    while (byRevision.containsKey(completeRevision + 1)) {
      completeRevision++;
    }
    return completeRevision;
  }

  void recordCompacted(long revision) {
    compactedRevision = revision;
  }

  /// Returns the first revision that the server must still have.
  long compactedRevision() {
    return compactedRevision;
  }

  /// Returns the live keys and their values at a revision up to [#completeRevision()].
  Map<String, String> stateAt(long revision) {
    Map<String, String> state = new TreeMap<>();
    for (List<Change> changes : byRevision.headMap(revision, true).values()) {
      changes.forEach(change ->
          state.compute(change.key(), (_, _) -> change.isDelete() ? null : change.value()));
    }
    return state;
  }

  int count() {
    return byRevision.size();
  }

  /// Checks the server's history from [#compactedRevision()] on, and returns the violations. Each
  /// acknowledged revision must contain exactly the acknowledged changes. Every other revision must
  /// match a request with an unknown outcome, each at most once.
  List<String> compare(Map<Long, List<Change>> history) {
    List<String> violations = new ArrayList<>();
    byRevision
        .tailMap(compactedRevision)
        .forEach((revision, changes) -> {
          if (!changes.equals(history.get(revision))) {
            violations.add(
                "revision %d: acknowledged %s, found %s"
                    .formatted(revision, changes, history.get(revision)));
          }
        });
    Map<String, Long> seen = new ConcurrentHashMap<>();
    history.forEach((revision, changes) -> {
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
