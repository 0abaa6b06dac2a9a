package io.kvorum.mvcc;

import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.ChangeFinder.Budget;
import io.kvorum.mvcc.HistoryEvent.PrevKvMode;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryIterator;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.ValueTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// Reads one slice of the changes of some keys, as watch events (spec/mvcc.md §6). Throws
/// [io.kvorum.mvcc.rocks.HistoryGapException] rather than skip a missing row.
///
/// It scans the history, and loads the values only of those keys. If they are quiet, a
/// [ChangeFinder] can be much faster, but only trying shows that. So whenever the work spent on
/// other keys has quadrupled, the finder gets half as much. The total is within a small factor of
/// the cheaper way.
final class HistoryReader {
  /// Enough for the finder to look at one key with a change or two.
  private static final long FIRST_ATTEMPT_COST = 64;

  /// Ends a slice after some tens of milliseconds, so that other readers get their turn.
  private static final long MAX_SKIPPED_COST = 64 << 10;

  /// The finder is not tried while more than 1/n of the scan is useful.
  private static final int QUIET_DIVISOR = 16;

  private final StateView view;
  private final HistoryTable history;
  private final long currentRevision;
  private final long compactedRevision;
  private final RangeSet keys;
  private final List<HistoryEntry> matches = new ArrayList<>();
  private long matchedBytes;

  HistoryReader(StateView view, StateRecord state, RangeSet keys) {
    this.view = view;
    this.history = new HistoryTable(view);
    this.currentRevision = state.currentRevision();
    this.compactedRevision = state.compactedRevision();
    this.keys = keys;
  }

  /// Reads whole revisions starting at `fromRevision` until a limit is reached, and at least one if
  /// available. A scan stops before a revision larger than [HistorySlice#MAX_REVISION_BYTES].
  HistorySlice readSlice(long fromRevision, int maxRows, long maxBytes) {
    long revision = fromRevision;
    long revisionBytes = 0;
    long skippedCost = 0;
    long attemptCost = FIRST_ATTEMPT_COST;
    try (HistoryIterator iterator = history.scan(fromRevision, currentRevision)) {
      for (HistoryEntry entry = iterator.next(); entry != null; entry = iterator.next()) {
        if (entry.mainRevision() != revision) {
          revision = entry.mainRevision();
          revisionBytes = 0;
          if (!matches.isEmpty() && (matches.size() >= maxRows || matchedBytes >= maxBytes)) {
            return sliceBefore(revision);
          }
          if (skippedCost >= attemptCost) {
            attemptCost = 4 * skippedCost;
            long bytes = Math.min(maxBytes - matchedBytes, HistorySlice.MAX_REVISION_BYTES);
            if (findRest(revision, new Budget(skippedCost / 2, maxRows - matches.size(), bytes))) {
              break;
            }
          }
          if (skippedCost >= MAX_SKIPPED_COST) {
            return sliceBefore(revision);
          }
        }
        revisionBytes += entry.loadedBytes();
        if (revisionBytes > HistorySlice.MAX_REVISION_BYTES) {
          return sliceBefore(revision);
        }
        if (keys.contains(UnsafeByteOperations.unsafeWrap(entry.key()))) {
          matches.add(entry);
          matchedBytes += entry.loadedBytes();
        } else {
          skippedCost += ChangeFinder.stepCost(entry.key(), entry.newRecord());
        }
      }
    }
    return sliceBefore(Math.max(fromRevision, currentRevision + 1));
  }

  /// Tries to add all changes from `revision` on, and returns whether it has.
  private boolean findRest(long revision, Budget budget) {
    if (revision <= compactedRevision || matches.size() > budget.cost() / QUIET_DIVISOR) {
      return false;
    }
    Optional<List<HistoryEntry>> rest =
        new ChangeFinder(view, revision, currentRevision, budget).find(keys);
    rest.ifPresent(matches::addAll);
    return rest.isPresent();
  }

  private HistorySlice sliceBefore(long nextRevision) {
    List<ChangeSet> changeSets = new ArrayList<>();
    int index = 0;
    while (index < matches.size() && matches.get(index).mainRevision() < nextRevision) {
      long revision = matches.get(index).mainRevision();
      List<Change> changes = new ArrayList<>();
      for (; index < matches.size() && matches.get(index).mainRevision() == revision; index++) {
        changes.add(toChange(view, history, matches.get(index)));
      }
      changeSets.add(new ChangeSet(revision, changes));
    }
    return new HistorySlice(changeSets, nextRevision);
  }

  /// See [ReadTxn#forEachEvent]. Returns whether all were visited.
  static boolean visit(
      StateView view,
      Revision from,
      long lastRevision,
      PrevKvMode prevKvMode,
      Predicate<HistoryEvent> visitor) {
    HistoryTable history = new HistoryTable(view);
    try (HistoryIterator entries = history.scan(from.main(), from.sub(), lastRevision)) {
      HistoryEntry entry = entries.next();
      while (entry != null && visitor.test(toEvent(view, history, entry, prevKvMode))) {
        entry = entries.next();
      }
      return entry == null;
    }
  }

  private static HistoryEvent toEvent(
      StateView view, HistoryTable history, HistoryEntry entry, PrevKvMode prevKvMode) {
    return new HistoryEvent(
        new Revision(entry.mainRevision(), entry.subRevision()),
        UnsafeByteOperations.unsafeWrap(entry.key()),
        entry.newRecord().isLive() ? Change.Kind.PUT : Change.Kind.DELETE,
        () ->
            switch (prevKvMode) {
              case INCLUDE -> toChange(view, history, entry);
              case OMIT -> Change.load(view, entry.key(), entry.newRecord());
            });
  }

  /// Converts an entry to a change, including the previous key-value.
  private static Change toChange(StateView view, HistoryTable history, HistoryEntry entry) {
    StoredRecord previous = PrevKvResolver.resolve(history, entry.newRecord(), entry.oldRecord());
    return Change.of(
        entry.key(),
        entry.newRecord(),
        ValueTable.get(view, entry.newRecord()),
        PrevKvResolver.load(view, entry.key(), previous));
  }
}
