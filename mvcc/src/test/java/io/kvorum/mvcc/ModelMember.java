package io.kvorum.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.LogScript.Entry;
import io.kvorum.mvcc.LogScript.Op;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.SnapshotView;
import io.kvorum.mvcc.rocks.StateBatch;
import io.kvorum.mvcc.rocks.StateDb;
import io.kvorum.mvcc.rocks.ValueTable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/// Applies a [LogScript] to a real store in arbitrary batches. Supports crash and replay, restart,
/// and delayed or partial removal of dead rows.
final class ModelMember implements AutoCloseable {
  private final Path directory;
  private final StoreOptions options;
  private final LogScript script;
  private MvccStore store;
  private Optional<Prefetch> prefetch = Optional.empty();

  private final List<InBatchRead> reads = new ArrayList<>();

  ModelMember(Path directory, StoreOptions options, LogScript script) {
    this.directory = directory;
    this.options = options;
    this.script = script;
    this.store = MvccStore.open(directory, options);
    grantLeases();
  }

  /// Grants all leases in an entry before the script, so that keys can be attached to them.
  private void grantLeases() {
    ApplyBatch batch = store.newBatch();
    for (long lease : LogScript.leases()) {
      batch.putLease(new LeaseRecord(lease, 60, 0, 1));
    }
    batch.commit(0, 3);
    store.flush();
  }

  MvccStore store() {
    return store;
  }

  /// Reads all keys now, for all later batches, however outdated that becomes.
  void prefetch() {
    prefetch = Optional.of(new Prefetch(store, script.keys(), /* readsValues= */ true));
    var _ = prefetch.get().run();
  }

  /// The result of a batch: each entry's responses and the published changes.
  record BatchResult(List<List<Object>> responses, List<ChangeSet> changes) {}

  /// Applies the entries `(applied, last]` as one batch.
  BatchResult applyThrough(long last) {
    ApplyBatch batch = store.newBatch();
    reads.clear();
    List<List<Object>> responses = apply(batch, last);
    batch.commit(last, 3);
    BatchResult batchResult = new BatchResult(responses, batch.changes());
    verifyInBatchReads();
    return batchResult;
  }

  /// Checks that ranges read inside the batch return the same after its commit.
  private void verifyInBatchReads() {
    try (ReadTxn txn = store.read()) {
      for (InBatchRead read : reads) {
        if (read.end().main() >= store.compactedRevision()) {
          assertThat(txn.before(read.end()).range(read.query())).isEqualTo(read.result());
        }
      }
    }
  }

  private record InBatchRead(Revision end, RangeQuery query, RangeResult result) {}

  private List<List<Object>> apply(ApplyBatch batch, long last) {
    prefetch.ifPresent(batch::use);
    List<List<Object>> responses = new ArrayList<>();
    for (long index = store.appliedIndex() + 1; index <= last; index++) {
      responses.add(apply(batch, script.entry(index), script.metadata(index)));
    }
    return responses;
  }

  private List<Object> apply(ApplyBatch batch, Entry entry, RevisionMetadata metadata) {
    List<Object> results = new ArrayList<>();
    switch (entry) {
      case Entry.Txn(List<Op> ops) -> run(batch, metadata, ops, results);
      case Entry.Revoke(long lease) -> revoke(batch, metadata, lease, results);
      case Entry.Compact(boolean atNewestDelete, long back) ->
          results.add(
              batch.compact(
                  atNewestDelete ? batch.lastDeleteRevision() : batch.currentRevision() - back));
    }
    return results;
  }

  private void run(
      ApplyBatch batch, RevisionMetadata metadata, List<Op> ops, List<Object> results) {
    long currentRevision = batch.currentRevision();
    WriteTxn txn = batch.beginWrite(metadata);
    for (Op op : ops) {
      switch (op) {
        case Op.Put(ByteString key, ByteString value, long lease) -> {
          results.add(txn.get(key, Projection.FULL));
          txn.put(key, value, lease);
        }
        case Op.Delete(KeyRange range) -> results.add(txn.deleteRange(range));
        case Op.CurrentRead(RangeQuery query) -> {
          RangeResult result = txn.range(query, 0);
          results.add(result);
          reads.add(new InBatchRead(txn.readBound(0), query, result));
        }
        case Op.HistoricalRead(RangeQuery query, long back) ->
            results.add(readHistorical(txn, query, Math.max(1, currentRevision - back)));
      }
    }
    results.add(txn.end());
  }

  private static Object readHistorical(WriteTxn txn, RangeQuery query, long revision) {
    try {
      return txn.range(query, revision);
    } catch (RevisionOutOfRangeException refused) {
      return refused.kind();
    }
  }

  private static void revoke(
      ApplyBatch batch, RevisionMetadata metadata, long lease, List<Object> results) {
    results.add(
        batch.attachedKeys(lease, null, Integer.MAX_VALUE).stream()
            .map(ByteString::copyFrom)
            .toList());
    WriteTxn txn = batch.beginWrite(metadata);
    txn.deleteAttachedKeys(lease);
    results.add(txn.end());
    batch.removeLease(lease);
    batch.putLease(new LeaseRecord(lease, 60, 0, 1));
  }

  /// Applies entries and crashes before the commit. Some history rows may already have been
  /// spilled.
  void crashInsideBatch(long last) {
    apply(store.newBatch(), last);
    store.flush();
    crash();
  }

  void abandonBatch(long last) {
    ApplyBatch batch = store.newBatch();
    apply(batch, last);
    batch.rollback();
  }

  void crash() {
    store.closeWithoutFlush();
    store = MvccStore.open(directory, options);
  }

  void restart() {
    store.close();
    store = MvccStore.open(directory, options);
  }

  /// Submits the keys to the applier as purge candidates. This must be harmless even if they arrive
  /// late or have changed since (spec/mvcc.md §11.4).
  void offerPurge(List<byte[]> keys) {
    store.purgeQueue().offer(PurgeQueue.Task.forTombstones(keys));
  }

  /// Removes some history rows below the retained revision, as if some of their files had been
  /// dropped.
  void dropDeadRows(SplittableRandom random) {
    StateDb db = store.database();
    byte[] from = KeyLayout.historyKey(0, 0);
    byte[] end = KeyLayout.historyKey(Math.max(0, store.undoWindow().start()), 0);
    try (StateBatch rows = new StateBatch(db);
        SnapshotView view = db.newSnapshotView();
        RowCursor dead = view.scan(ColumnFamily.HISTORY, from, end)) {
      while (dead.isValid()) {
        if (random.nextBoolean()) {
          rows.remove(ColumnFamily.HISTORY, dead.key());
        }
        dead.next();
      }
      rows.spill();
    }
  }

  /// Deletes some of the unreachable large values, as an interrupted compaction would.
  void purgeSomeValues(SplittableRandom random) {
    var _ = ValueTable.purge(store.database(), store.undoWindow().start() - random.nextInt(10));
  }

  /// Runs a physical compaction, after moving the history into a separate SST file so that whole
  /// files can be dropped.
  void compactPhysically() {
    store.flush();
    store.database().engine().compactAll();
    var done = store.compactPhysically(store.compactedRevision());
    while (!done.isDone()) {
      store.newBatch().commit(store.appliedIndex(), 3);
    }
    done.join();
  }

  @Override
  public void close() {
    store.close();
  }
}
