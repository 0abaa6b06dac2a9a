package io.kvorum.raft;

import io.kvorum.invariant.Invariant;
import java.util.ArrayList;
import java.util.List;

/// Maps each retained log index to its term. Terms never decrease along the log, so only the first
/// entry of each term is stored; a log with millions of entries typically has just a few terms. The
/// base is the id of the last compacted entry.
public final class LogTerms {
  /// The first id of each term, in ascending order. The first element is the base.
  private final List<EntryId> starts = new ArrayList<>();

  /// @param termStarts the first id of each term that starts after `base`, in ascending order
  public LogTerms(EntryId base, List<EntryId> termStarts) {
    starts.add(base);
    termStarts.forEach(this::append);
  }

  /// The id of the entry preceding the first retained entry.
  public EntryId base() {
    return starts.getFirst();
  }

  /// The term at a retained index or at the base.
  public long termAt(long index) {
    return starts.get(runOf(index)).term();
  }

  /// The last entry at or before `index` whose term is at most `term`, or the base if there is
  /// none.
  EntryId lastAtMost(long index, long term) {
    long last = index;
    for (int run = runOf(index); run >= 0; run--) {
      EntryId start = starts.get(run);
      if (start.term() <= term) {
        return new EntryId(start.term(), last);
      }
      last = start.index() - 1;
    }
    return base();
  }

  /// Adds the id of the next entry.
  public void append(EntryId id) {
    long last = starts.getLast().term();
    Invariant.check(
        id.term() >= last, "entry %s has a lower term than the previous entry's term %d", id, last);
    if (id.term() > last) {
      starts.add(id);
    }
  }

  /// Removes `index` and all later entries.
  public void truncateFrom(long index) {
    Invariant.check(
        index > base().index(),
        "cannot truncate at index %d: it is at or before the base %s",
        index,
        base());
    while (starts.size() > 1 && starts.getLast().index() >= index) {
      starts.removeLast();
    }
  }

  /// Drops the prefix, making `index` the new base.
  public void dropTo(long index) {
    EntryId base = new EntryId(termAt(index), index);
    while (starts.size() > 1 && starts.get(1).index() <= index) {
      starts.removeFirst();
    }
    starts.set(0, base);
  }

  /// The first id of each term that starts after the base, in ascending order.
  public List<EntryId> termStarts() {
    return List.copyOf(starts.subList(1, starts.size()));
  }

  private int runOf(long index) {
    Invariant.check(index >= base().index(), "index %d precedes the base %s", index, base());
    int run = starts.size() - 1;
    while (starts.get(run).index() > index) {
      run--;
    }
    return run;
  }
}
