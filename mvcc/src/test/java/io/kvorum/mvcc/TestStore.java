package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// A test store with a counter in place of the Raft log. Each [#apply] is one entry in its own
/// batch.
final class TestStore implements AutoCloseable {
  static final StoreOptions SMALL =
      StoreOptions.defaults().withNativeBudgetBytes(64L << 20).withRecordCacheBytes(1 << 16);

  private final Path directory;
  private final StoreOptions options;
  private MvccStore store;

  private TestStore(Path directory, StoreOptions options) {
    this.directory = directory;
    this.options = options;
    this.store = MvccStore.open(directory, options);
  }

  static TestStore in(Path directory) {
    return new TestStore(directory, SMALL);
  }

  static TestStore in(Path directory, StoreOptions options) {
    return new TestStore(directory, options);
  }

  MvccStore store() {
    return store;
  }

  List<ChangeSet> apply(Consumer<ApplyBatch> entry) {
    ApplyBatch batch = store.newBatch();
    entry.accept(batch);
    batch.commit(store.appliedIndex() + 1, 3);
    return batch.changes();
  }

  List<ChangeSet> write(Consumer<WriteTxn> command) {
    return apply(batch -> write(batch, command));
  }

  static void write(ApplyBatch batch, Consumer<WriteTxn> command) {
    WriteTxn txn = batch.beginWrite();
    command.accept(txn);
    txn.end();
  }

  List<ChangeSet> put(String key, String value) {
    return put(key, value, 0);
  }

  List<ChangeSet> put(String key, String value, long lease) {
    return write(txn -> txn.put(bytes(key), bytes(value), lease));
  }

  List<ChangeSet> delete(String key) {
    return write(txn -> txn.deleteRange(single(key)));
  }

  CompactResult compact(long revision) {
    CompactResult[] outcome = new CompactResult[1];
    apply(batch -> outcome[0] = batch.compact(revision));
    return outcome[0];
  }

  RangeResult range(RangeQuery query, long revision) {
    try (ReadTxn txn = store.read()) {
      return txn.range(query, revision);
    }
  }

  /// Returns `key=value` for each key that exists at `revision`.
  List<String> keyValues(long revision) {
    return range(RangeQuery.all(KeyRange.all()), revision).kvs().stream()
        .map(kv -> kv.key().toStringUtf8() + "=" + kv.value().toStringUtf8())
        .toList();
  }

  HistorySlice history(long from) {
    try (ReadTxn txn = store.read()) {
      return txn.history(RangeSet.ALL, from, Integer.MAX_VALUE, Long.MAX_VALUE);
    }
  }

  HashResult hashKv(long revision) {
    try (ReadTxn txn = store.read()) {
      return txn.hashKv(revision);
    }
  }

  void restart() {
    store.close();
    store = MvccStore.open(directory, options);
  }

  void crash() {
    store.closeWithoutFlush();
    store = MvccStore.open(directory, options);
  }

  /// Runs a physical compaction and waits for it to finish.
  void compactPhysically() {
    commitUntil(store.compactPhysically(store.compactedRevision()));
  }

  /// Rewrites all files and waits for completion.
  void defragment() {
    commitUntil(CompletableFuture.runAsync(store::defragment));
  }

  /// Commits an empty batch whenever a tombstone purge is pending, as an idle applier does.
  void commitUntil(CompletableFuture<?> done) {
    while (!done.isDone()) {
      if (store.purgeQueue().peek() == null) {
        Thread.onSpinWait();
      } else {
        store.newBatch().commit(store.appliedIndex(), 3);
      }
    }
    var _ = done.join();
  }

  static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  static KeyRange single(String key) {
    return KeyRange.single(bytes(key));
  }

  static KeyRange range(String from, String end) {
    return KeyRange.of(bytes(from), bytes(end));
  }

  @Override
  public void close() {
    store.close();
  }
}
