package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Buffers a batch's changes for watchers, up to a memory limit. Revisions that do not fit are
/// omitted, and watchers read them from history.
final class ChangeCollector {
  /// Enough for a few thousand changes. Reading the rest from history is cheap, whereas a larger
  /// buffer would slow down every GC, even with no watchers.
  static final long MAX_BYTES = 4L << 20;

  /// The heap overhead per change.
  private static final long CHANGE_OVERHEAD_BYTES = 250;

  private final StateView view;
  private final HistoryTable history;
  private final List<ChangeSet> changeSets = new ArrayList<>();
  private List<Change> currentChanges = new ArrayList<>();
  private long retainedBytes;
  private long currentBytes;

  /// @param view the applier's view
  ChangeCollector(StateView view) {
    this.view = view;
    this.history = new HistoryTable(view);
  }

  /// Adds a change to the current revision. Its values are loaded only if it fits.
  void add(KeyWriter.Update update) {
    StoredRecord previous = PrevKvResolver.resolve(history, update.newRecord(), update.oldRecord());
    currentBytes +=
        CHANGE_OVERHEAD_BYTES
            + sizeOf(update.key(), update.newRecord())
            + sizeOf(update.key(), previous);
    if (fits()) {
      currentChanges.add(Change.load(view, update.key(), update.newRecord(), previous));
    } else {
      currentChanges = new ArrayList<>();
    }
  }

  /// Completes the current revision.
  void endRevision(long revision) {
    if (fits()) {
      changeSets.add(new ChangeSet(revision, currentChanges));
      retainedBytes += currentBytes;
    }
    currentChanges = new ArrayList<>();
    currentBytes = 0;
  }

  private boolean fits() {
    return retainedBytes + currentBytes <= MAX_BYTES;
  }

  /// Returns the change sets in revision order, omitting oversized ones.
  List<ChangeSet> changeSets() {
    return List.copyOf(changeSets);
  }

  private static long sizeOf(byte[] key, @Nullable StoredRecord record) {
    return record == null ? 0 : (long) key.length + record.valueSize();
  }
}
