package io.kvorum.raft;

import io.kvorum.common.Invariant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/// The core's in-memory view of the log: the term of every retained index, the payloads of recent
/// entries, and the indexes of unapplied configuration entries.
///
/// Appending here does not make an entry durable; [WriteTracker] tracks what has been persisted.
final class LogView {
  /// Only this fraction of the retained bytes stays in memory. Followers rarely need the rest, and
  /// the garbage collector would have to promote every payload.
  private static final int MEMORY_DIVISOR = 8;

  private LogTerms terms;
  private EntryWindow window;
  private final Deque<Long> unappliedConfigurations = new ArrayDeque<>();

  // The payload sizes of the entries before the window that are retained only on disk.
  private final Deque<Integer> evictedSizes = new ArrayDeque<>();
  private long evictedBytes;

  /// Creates a log that starts after `base`, the ID of the last compacted entry. Payloads are held
  /// in memory starting at `windowIndex`.
  LogView(EntryId base, List<EntryId> termStarts, long windowIndex) {
    terms = new LogTerms(base, termStarts);
    window = new EntryWindow(windowIndex);
  }

  EntryId base() {
    return terms.base();
  }

  long lastIndex() {
    return window.endIndex() - 1;
  }

  EntryId last() {
    return idAt(lastIndex());
  }

  /// The ID at a retained index or at the base.
  EntryId idAt(long index) {
    return new EntryId(termAt(index), index);
  }

  long termAt(long index) {
    Invariant.check(index <= lastIndex(), "index %d is past the last index %d", index, lastIndex());
    return terms.termAt(index);
  }

  boolean isRetained(long index) {
    return index >= base().index() && index <= lastIndex();
  }

  /// Whether `id` matches a retained entry or the base.
  boolean contains(EntryId id) {
    return isRetained(id.index()) && terms.termAt(id.index()) == id.term();
  }

  /// The last entry at or before `index` whose term is at most `term`. This is the highest possible
  /// match with a peer whose log has `term` at `index` (raft-R7).
  EntryId findConflictByTerm(long index, long term) {
    return terms.findConflictByTerm(Math.clamp(index, base().index(), lastIndex()), term);
  }

  void append(Entry entry) {
    terms.append(entry.id());
    window.append(entry);
    if (entry.kind() == EntryKind.CONFIGURATION) {
      unappliedConfigurations.addLast(entry.index());
    }
  }

  /// Truncates the suffix that starts at `index`.
  void truncateFrom(long index) {
    terms.truncateFrom(index);
    window.truncateFrom(index);
    while (!unappliedConfigurations.isEmpty() && unappliedConfigurations.getLast() >= index) {
      unappliedConfigurations.removeLast();
    }
  }

  /// Drops all entries and restarts the log after `newBase`.
  void resetTo(EntryId newBase) {
    terms = new LogTerms(newBase, List.of());
    window = new EntryWindow(newBase.index() + 1);
    unappliedConfigurations.clear();
    evictedSizes.clear();
    evictedBytes = 0;
  }

  /// Whether the payload of `index` is in memory.
  boolean isInWindow(long index) {
    return index >= window.firstIndex() && index <= lastIndex();
  }

  Entry entryAt(long index) {
    return window.get(index);
  }

  /// Returns entries in `[fromIndex, toIndex)`, limited to `maxBytes` of payload but always at
  /// least one.
  List<Entry> slice(long fromIndex, long toIndex, long maxBytes) {
    if (fromIndex >= toIndex) {
      return List.of();
    }
    List<Entry> entries = new ArrayList<>();
    long bytes = 0;
    for (long index = fromIndex; index < toIndex; index++) {
      Entry entry = window.get(index);
      bytes += entry.payloadBytes();
      if (bytes > maxBytes && !entries.isEmpty()) {
        break;
      }
      entries.add(entry);
    }
    return List.copyOf(entries);
  }

  /// Whether there is an unapplied configuration entry at or before `commitIndex` (raft-E2).
  boolean hasUnappliedConfiguration(long commitIndex) {
    return !unappliedConfigurations.isEmpty() && unappliedConfigurations.getFirst() <= commitIndex;
  }

  /// The index of the last unapplied configuration entry at or before `commitIndex`, or 0.
  long lastConfigurationUpTo(long commitIndex) {
    long last = 0;
    for (long index : unappliedConfigurations) {
      if (index <= commitIndex) {
        last = index;
      }
    }
    return last;
  }

  /// The index of the first unapplied configuration entry after `index`, or the end of the log.
  long firstConfigurationAfter(long index) {
    for (long configuration : unappliedConfigurations) {
      if (configuration > index) {
        return configuration;
      }
    }
    return window.endIndex();
  }

  /// The highest index that can be inferred to be committed from the log alone, or 0. A leader
  /// appends a configuration entry only after applying the previous one (raft-RC4, raft-M8).
  long impliedCommitIndex() {
    if (unappliedConfigurations.size() < 2) {
      return 0;
    }
    Long[] indexes = unappliedConfigurations.toArray(Long[]::new);
    return indexes[indexes.length - 2];
  }

  /// Marks entries up to `index` as applied and evicts payloads that exceed the `retention` limits.
  void onApplied(long index, RaftOptions.Retention retention) {
    while (!unappliedConfigurations.isEmpty() && unappliedConfigurations.getFirst() <= index) {
      unappliedConfigurations.removeFirst();
    }
    while (window.size() > 0
        && window.firstIndex() <= index
        && (index - window.firstIndex() + 1 > retention.entries()
            || window.payloadBytes() > retention.bytes() / MEMORY_DIVISOR)) {
      evictFirst();
    }
    while (!evictedSizes.isEmpty()
        && (index - lastCompactableIndex() > retention.entries()
            || evictedBytes + window.payloadBytes() > retention.bytes())) {
      evictedBytes -= evictedSizes.removeFirst();
    }
  }

  /// Makes the entries up to `index`, which must have been applied, compactable.
  void stopRetaining(long index) {
    while (lastEvictedIndex() < index) {
      evictFirst();
    }
    while (lastCompactableIndex() < index) {
      evictedBytes -= evictedSizes.removeFirst();
    }
  }

  private void evictFirst() {
    evictedSizes.addLast(window.get(window.firstIndex()).payloadBytes());
    evictedBytes += evictedSizes.getLast();
    window.evictFirst();
  }

  /// The last index that is not retained for slow followers.
  long lastCompactableIndex() {
    return lastEvictedIndex() - evictedSizes.size();
  }

  /// The last index whose payload has been evicted.
  long lastEvictedIndex() {
    return window.firstIndex() - 1;
  }

  /// Compacts the log up to and including `index`. Those payloads must already be evicted.
  void compactTo(long index) {
    Invariant.check(
        index <= lastEvictedIndex(),
        "cannot compact up to index %d: entries are only evicted up to %d",
        index,
        lastEvictedIndex());
    terms.compactTo(index);
  }
}
