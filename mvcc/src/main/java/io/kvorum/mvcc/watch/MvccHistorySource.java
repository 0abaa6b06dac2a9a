package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeSet;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionCursor;
import io.kvorum.mvcc.RevisionCursor.PrevKvMode;
import io.kvorum.mvcc.RevisionOutOfRangeException;

/// A [HistorySource] backed by an [MvccStore]. Each slice is read from the latest published state.
record MvccHistorySource(MvccStore store) implements HistorySource {
  @Override
  public long currentRevision() {
    return store.currentRevision();
  }

  @Override
  public ReadResult read(RangeSet keys, long fromRevision, int maxEvents, long maxBytes) {
    try (ReadTxn txn = store.read()) {
      return new ReadResult.Read(txn.history(keys, fromRevision, maxEvents, maxBytes));
    } catch (RevisionOutOfRangeException e) {
      return new ReadResult.Compacted(extractCompactedRevision(e));
    }
  }

  @Override
  public OpenResult open(long revision, PrevKvMode prevKvMode) {
    try {
      RevisionCursor changes = store.openRevisionCursor(revision, prevKvMode);
      return new OpenResult.Changes(
          changes::next, changes::close, revision == changes.compactedRevision());
    } catch (RevisionOutOfRangeException e) {
      return new OpenResult.Compacted(extractCompactedRevision(e));
    }
  }

  private static long extractCompactedRevision(RevisionOutOfRangeException e) {
    return switch (e.kind()) {
      case COMPACTED -> e.compacted();
      case FUTURE -> throw e;
    };
  }
}
