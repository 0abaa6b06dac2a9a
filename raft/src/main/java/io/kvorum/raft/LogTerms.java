package io.kvorum.raft;

import io.kvorum.common.Invariant;
import java.util.ArrayList;
import java.util.List;

/// Maps each retained log index to its term. Terms never decrease along the log, so only the first
/// entry of each term is stored; a log with millions of entries typically has just a few terms. The
/// base is the ID of the last compacted entry.
public final class LogTerms {
  /// The first ID of each term, in ascending order. The first element is the base.
  private final List<EntryId> firstIds = new ArrayList<>();

  /// @param termStarts the first ID of each term that starts after `base`, in ascending order
  public LogTerms(EntryId base, List<EntryId> termStarts) {
    firstIds.add(base);
    termStarts.forEach(this::append);
  }

  /// The ID of the entry preceding the first retained entry.
  public EntryId base() {
    return firstIds.getFirst();
  }

  /// The term at a retained index or at the base.
  public long termAt(long index) {
    return firstIds.get(findRun(index)).term();
  }

  /// The last entry at or before `index` whose term is at most `term`, or the base if there is
  /// none.
  EntryId findConflictByTerm(long index, long term) {
    long last = index;
    for (int run = findRun(index); run >= 0; run--) {
      EntryId start = firstIds.get(run);
      if (start.term() <= term) {
        return new EntryId(start.term(), last);
      }
      last = start.index() - 1;
    }
    return base();
  }

  /// Adds the ID of the next entry.
  public void append(EntryId id) {
    long last = firstIds.getLast().term();
    Invariant.check(
        id.term() >= last, "entry %s has a lower term than the previous entry's term %d", id, last);
    if (id.term() > last) {
      firstIds.add(id);
    }
  }

  /// Removes `index` and all later entries.
  public void truncateFrom(long index) {
    Invariant.check(
        index > base().index(),
        "cannot truncate at index %d: it is at or before the base %s",
        index,
        base());
    while (firstIds.size() > 1 && firstIds.getLast().index() >= index) {
      firstIds.removeLast();
    }
  }

  /// Drops the prefix, making `index` the new base.
  public void compactTo(long index) {
    EntryId base = new EntryId(termAt(index), index);
    while (firstIds.size() > 1 && firstIds.get(1).index() <= index) {
      firstIds.removeFirst();
    }
    firstIds.set(0, base);
  }

  /// The first ID of each term that starts after the base, in ascending order.
  public List<EntryId> termStarts() {
    return List.copyOf(firstIds.subList(1, firstIds.size()));
  }

  private int findRun(long index) {
    Invariant.check(index >= base().index(), "index %d precedes the base %s", index, base());
    int run = firstIds.size() - 1;
    while (firstIds.get(run).index() > index) {
      run--;
    }
    return run;
  }
}
