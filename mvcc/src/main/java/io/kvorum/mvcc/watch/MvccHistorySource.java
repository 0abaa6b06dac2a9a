package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.MvccStore;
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
  public Slice read(long from, int maxEvents, long maxBytes) {
    try (ReadTxn txn = store.read()) {
      return new Slice.Read(txn.history(from, maxEvents, maxBytes).changes());
    } catch (RevisionOutOfRangeException e) {
      return new Slice.Compacted(compacted(e));
    }
  }

  @Override
  public OpenResult open(long revision, PrevKvMode prevKvMode) {
    try {
      RevisionCursor changes = store.changes(revision, prevKvMode);
      return new OpenResult.Changes(changes::next, changes::close);
    } catch (RevisionOutOfRangeException e) {
      return new OpenResult.Compacted(compacted(e));
    }
  }

  private static long compacted(RevisionOutOfRangeException e) {
    return switch (e.kind()) {
      case COMPACTED -> e.compacted();
      case FUTURE -> throw e;
    };
  }
}
