package io.kvorum.raft;

import io.kvorum.invariant.Invariant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/// What the core knows of the log without reading a disk: the term of every retained index, the
/// payloads of the newest entries, and which configuration entries are not applied yet.
///
/// Entries appended here are not durable yet; [WriteLedger] knows how far storage has written them.
final class LogView {
  private LogTerms terms;
  private EntryWindow window;
  private final Deque<Long> unappliedConfigurations = new ArrayDeque<>();

  /// A log that begins right after `base`, the id of the last dropped entry. The payloads from
  /// `windowIndex` on are in memory.
  LogView(EntryId base, List<EntryId> runStarts, long windowIndex) {
    terms = new LogTerms(base, runStarts);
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

  /// The id at an index that is retained or is the base.
  EntryId idAt(long index) {
    return new EntryId(termAt(index), index);
  }

  long termAt(long index) {
    Invariant.check(index <= lastIndex(), "index %d lies after the last, %d", index, lastIndex());
    return terms.termAt(index);
  }

  boolean isRetained(long index) {
    return index >= base().index() && index <= lastIndex();
  }

  /// Whether the log contains this very entry, or dropped it last.
  boolean holds(EntryId id) {
    return isRetained(id.index()) && terms.termAt(id.index()) == id.term();
  }

  /// The last id up to `index` whose term is at most `term`. A peer whose log has `term` at `index`
  /// may still agree with this log there (raft-R7).
  EntryId lastAtMost(long index, long term) {
    return terms.lastAtMost(Math.clamp(index, base().index(), lastIndex()), term);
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

  /// Drops all entries. The next one follows `newBase`.
  void replaceWith(EntryId newBase) {
    terms = new LogTerms(newBase, List.of());
    window = new EntryWindow(newBase.index() + 1);
    unappliedConfigurations.clear();
  }

  /// Whether the payload of `index` is in memory.
  boolean isInWindow(long index) {
    return index >= window.firstIndex() && index <= lastIndex();
  }

  Entry entryAt(long index) {
    return window.get(index);
  }

  /// The entries of `[fromIndex, toIndex)` up to `maxBytes` of payload, but at least one.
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
    return entries;
  }

  /// Whether a configuration entry up to `commitIndex` is not applied yet (raft-E2).
  boolean hasUnappliedConfiguration(long commitIndex) {
    return !unappliedConfigurations.isEmpty() && unappliedConfigurations.getFirst() <= commitIndex;
  }

  /// The newest configuration entry up to `commitIndex` that is not applied yet, or 0.
  long lastConfigurationUpTo(long commitIndex) {
    long last = 0;
    for (long index : unappliedConfigurations) {
      if (index <= commitIndex) {
        last = index;
      }
    }
    return last;
  }

  /// The first configuration entry after `index` that is not applied yet, or the end of the log.
  long firstConfigurationAfter(long index) {
    for (long configuration : unappliedConfigurations) {
      if (configuration > index) {
        return configuration;
      }
    }
    return window.endIndex();
  }

  /// The highest index that the log itself proves to be committed, or 0. The proof is that a leader
  /// appends a configuration entry only after it has applied the one before (raft-RC4, raft-M8).
  long commitProvenByConfigurations() {
    if (unappliedConfigurations.size() < 2) {
      return 0;
    }
    Long[] indexes = unappliedConfigurations.toArray(Long[]::new);
    return indexes[indexes.length - 2];
  }

  /// Everything up to `index` is applied. Removes payloads beyond the limits of `tail` from memory.
  void applied(long index, RaftOptions.Tail tail) {
    while (!unappliedConfigurations.isEmpty() && unappliedConfigurations.getFirst() <= index) {
      unappliedConfigurations.removeFirst();
    }
    while (window.size() > 0
        && window.firstIndex() <= index
        && (index - window.firstIndex() + 1 > tail.entries()
            || window.payloadBytes() > tail.bytes())) {
      window.evictFirst();
    }
  }

  /// The last index whose payload is no longer in memory. The prefix may be dropped up to here.
  long evictedTo() {
    return window.firstIndex() - 1;
  }

  /// Drops the prefix up to and including `index`. Its payloads must have left memory already.
  void dropTo(long index) {
    Invariant.check(
        index <= evictedTo(),
        "the prefix up to %d is dropped, but only entries up to %d have left memory",
        index,
        evictedTo());
    terms.dropTo(index);
  }
}
