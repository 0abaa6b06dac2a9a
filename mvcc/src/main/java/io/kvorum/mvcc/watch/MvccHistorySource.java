package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.HistoryEvent;
import io.kvorum.mvcc.HistoryEvent.PrevKvMode;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeSet;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.Revision;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import java.util.OptionalLong;
import java.util.function.Predicate;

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
  public OptionalLong forEachEvent(
      Revision from, long lastRevision, PrevKvMode prevKvMode, Predicate<HistoryEvent> visitor) {
    try (ReadTxn txn = store.read()) {
      txn.forEachEvent(from, lastRevision, prevKvMode, visitor);
      return OptionalLong.empty();
    } catch (RevisionOutOfRangeException e) {
      return OptionalLong.of(extractCompactedRevision(e));
    }
  }

  @Override
  public long retainedRevision() {
    return store.undoWindow().start();
  }

  private static long extractCompactedRevision(RevisionOutOfRangeException e) {
    return switch (e.kind()) {
      case COMPACTED -> e.compacted();
      case FUTURE -> throw e;
    };
  }
}
