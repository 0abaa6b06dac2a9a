package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionCursor;
import io.kvorum.mvcc.RevisionCursor.Previous;
import io.kvorum.mvcc.RevisionRefused;

/// A [History] backed by an [MvccStore]. Each slice is read from the latest published state.
record StoreHistory(MvccStore store) implements History {
  @Override
  public long head() {
    return store.head();
  }

  @Override
  public Slice read(long from, int maxEvents, long maxBytes) {
    try (ReadTxn txn = store.read()) {
      return new Slice.Read(txn.history(from, maxEvents, maxBytes).changes());
    } catch (RevisionRefused refused) {
      return new Slice.Compacted(compacted(refused));
    }
  }

  @Override
  public Opened open(long revision, Previous previous) {
    try {
      RevisionCursor changes = store.changes(revision, previous);
      return new Opened.Changes(changes::next, changes::close);
    } catch (RevisionRefused refused) {
      return new Opened.Compacted(compacted(refused));
    }
  }

  private static long compacted(RevisionRefused refused) {
    return switch (refused.kind()) {
      case COMPACTED -> refused.compacted();
      case FUTURE -> throw refused;
    };
  }
}
