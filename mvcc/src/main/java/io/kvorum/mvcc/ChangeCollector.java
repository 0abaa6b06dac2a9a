package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Buffers a batch's changes for watchers, up to a memory limit. Revisions that do not fit are
/// omitted, and watchers read them from history.
final class ChangeCollector {
  /// Enough for a few thousand changes. Reading the rest from history is cheap, whereas a larger
  /// buffer would slow down every GC, even with no watchers.
  static final long MAX_BYTES = 4L << 20;

  /// The heap overhead per change.
  private static final long CHANGE_OVERHEAD_BYTES = 250;

  private final HistoryTable history;
  private final List<List<PendingChange>> revisions = new ArrayList<>();
  private List<PendingChange> currentChanges = new ArrayList<>();
  private long retainedBytes;
  private long currentBytes;

  /// @param previousValue null unless it is large, and has been prefetched
  private record PendingChange(
      KeyWriter.Update update,
      @Nullable StoredRecord previous,
      @Nullable ByteString previousValue) {
    Optional<StoredKeyValue> loadPrevious(StateView view) {
      return previous == null || previousValue == null
          ? PrevKvResolver.load(view, update.key(), previous)
          : Optional.of(StoredKeyValue.of(update.key(), previous, previousValue));
    }
  }

  /// @param history the history in the applier's view
  ChangeCollector(HistoryTable history) {
    this.history = history;
  }

  /// Adds a change to the current revision.
  void add(KeyWriter.Update update, LatestRecordLookup records) {
    StoredRecord previous = PrevKvResolver.resolve(history, update.newRecord(), update.oldRecord());
    currentBytes += CHANGE_OVERHEAD_BYTES + update.key().length + update.value().size();
    if (previous != null) {
      currentBytes += (long) update.key().length + previous.valueSize();
    }
    if (fits()) {
      ByteString previousValue = previous == null ? null : records.findValue(previous);
      currentChanges.add(new PendingChange(update, previous, previousValue));
    } else {
      currentChanges = new ArrayList<>();
    }
  }

  /// Completes the current revision.
  void endRevision() {
    if (fits()) {
      revisions.add(currentChanges);
      retainedBytes += currentBytes;
    }
    currentChanges = new ArrayList<>();
    currentBytes = 0;
  }

  private boolean fits() {
    return retainedBytes + currentBytes <= MAX_BYTES;
  }

  /// Returns the change sets in revision order, omitting oversized ones.
  ///
  /// @param view the state that the batch published, from which previous values are loaded
  List<ChangeSet> changeSets(StateView view) {
    List<ChangeSet> changeSets = new ArrayList<>(revisions.size());
    for (List<PendingChange> revision : revisions) {
      List<Change> changes = new ArrayList<>(revision.size());
      for (PendingChange change : revision) {
        KeyWriter.Update update = change.update();
        changes.add(
            Change.of(update.key(), update.newRecord(), update.value(), change.loadPrevious(view)));
      }
      changeSets.add(new ChangeSet(changes.getFirst().keyValue().modRevision(), changes));
    }
    return changeSets;
  }
}
