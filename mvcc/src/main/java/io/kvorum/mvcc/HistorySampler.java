package io.kvorum.mvcc;

import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.mvcc.rocks.StateRecord;
import java.util.function.Consumer;

/// Draws a stratified sample of the history, weighted by size. It divides the history's bytes into
/// equal parts, picks one byte in each, and finds its change by a binary search over the entries'
/// cumulative sizes. A share is therefore rarely off by more than three percentage points.
final class HistorySampler {
  private static final int PARTS = 1024;

  private final ReadTxn txn;
  private final StateRecord state;
  private final HistoryTable history;
  private final Consumer<HistorySample> visitor;
  private final long parts;

  HistorySampler(ReadTxn txn, Consumer<HistorySample> visitor) {
    this.txn = txn;
    this.state = txn.pinnedState().state();
    this.history = new HistoryTable(txn.pinnedState().view());
    this.visitor = visitor;
    this.parts = Math.min(PARTS, state.historyBytes());
  }

  void run() {
    sample(0, parts, state.compactedRevision() + 1, state.currentRevision());
  }

  /// Samples the parts `[from, to)`, which lie within these revisions. Starting in the middle
  /// narrows the searches for all others.
  private void sample(long from, long to, long firstRevision, long lastRevision) {
    if (from == to) {
      return;
    }
    long part = (from + to) / 2;
    long bytes = boundary(part + 1) - boundary(part);
    // The offset varies, or a workload with the right period would always show the same key.
    long position = boundary(part) + 1 + Math.floorMod(RecordHasher.mix(part), bytes);
    long revision = txn.firstRevisionReaching(position, firstRevision, lastRevision);
    HistoryEntry entry = txn.readRetained(revision, () -> entryReaching(position, revision));
    String user = txn.metadata(revision).map(RevisionMetadata::user).orElse("");
    visitor.accept(new HistorySample(UnsafeByteOperations.unsafeWrap(entry.key()), user, bytes));
    sample(from, part, firstRevision, revision);
    sample(part + 1, to, revision, lastRevision);
  }

  private long boundary(long part) {
    return state.compactedHistoryBytes() + state.historyBytes() * part / parts;
  }

  private HistoryEntry entryReaching(long position, long revision) {
    HistoryEntry found = txn.lastEntry(revision);
    for (int low = 0; low < found.subRevision(); ) {
      HistoryEntry middle = history.entry(revision, (low + found.subRevision()) >>> 1);
      if (middle.cumulativeSize() >= position) {
        found = middle;
      } else {
        low = middle.subRevision() + 1;
      }
    }
    return found;
  }
}
