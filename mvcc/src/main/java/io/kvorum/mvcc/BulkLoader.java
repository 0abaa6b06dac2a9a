package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.sort.ExternalSorter;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Loads an empty store with another store's data: first the key-values at its compacted revision,
/// then all later changes in order (spec/mvcc.md §11.6).
///
/// Changes take the same write path as regular commands, so the counters and hashes match those of
/// a store that applied the same history. Batches can end in the middle of a revision, so the store
/// must not be read until [#finish] returns. Confined to the `apply` thread.
public final class BulkLoader implements AutoCloseable {
  private static final long FIRST_HISTORY_REVISION = 2;
  private static final long PROGRESS_STEP_BYTES = 1 << 20;

  private final MvccStore store;
  private final StoreCounters counters;
  private final KeyWriter keyWriter;
  private final LongConsumer progress;
  private ApplyBatch batch;
  private @Nullable ExternalSorter sorter; // has the restored records that are not installed yet
  private long loadedBytes;
  private long reportedBytes;

  /// @param compactedRevision the initial compacted revision, or −1 for none
  public BulkLoader(MvccStore store, long compactedRevision) {
    this(store, compactedRevision, bytes -> {});
  }

  /// @param progress periodically receives the approximate size of what has been loaded
  public BulkLoader(MvccStore store, long compactedRevision, LongConsumer progress) {
    this.progress = progress;
    Invariant.check(store.currentRevision() == 1, "the store is not empty");
    this.store = store;
    this.batch = store.newBatch();
    this.counters = store.view().counters;
    this.keyWriter = store.view().keyWriter;
    store.view().latestRecords.beginBulkLoad();
    counters.compactedRevision = compactedRevision;
    counters.retainNothing();
    if (compactedRevision >= FIRST_HISTORY_REVISION) {
      keyWriter.beginRestore(compactedRevision);
    }
  }

  /// Writes the key-values at the compacted revision in key order, whatever order they come in,
  /// which spares the database from merging its files over and over. Must precede all other calls.
  ///
  /// @param file a temporary file to create, which gets a copy of the keys and the small values
  public void sortKeysIn(Path file) {
    try {
      sorter =
          new ExternalSorter(
              file, ExternalSorter.DEFAULT_BUFFER_BYTES, Channels::newOutputStream, bytes -> {});
    } catch (IOException e) {
      throw sortFailure(e);
    }
  }

  /// Restores a key-value that was live at the compacted revision, preserving its revisions and
  /// version. A later call for the same key overwrites it.
  public void restore(StoredKeyValue kv) {
    checkRestorable(kv.modRevision());
    commitIfFull();
    byte[] key = kv.key().toByteArray();
    StoredRecord record = keyWriter.recordRestoredPut(key, kv);
    loadedBytes += StateRecord.versionBytes(key, record);
    install(key, record);
  }

  /// Removes a key that was deleted at `revision`, retaining the event if that is the compacted
  /// revision.
  public void restoreDelete(ByteString key, long revision) {
    checkRestorable(revision);
    commitIfFull();
    byte[] keyBytes = key.toByteArray();
    install(keyBytes, keyWriter.recordRestoredDelete(keyBytes, revision));
  }

  /// All records of a key take the same branch, so they stay in order.
  private void install(byte[] key, StoredRecord record) {
    if (sorter == null || key.length > ExternalSorter.MAX_KEY_BYTES) {
      keyWriter.installRestored(key, record);
      return;
    }
    try {
      sorter.add(key, record.bytes());
    } catch (IOException e) {
      throw sortFailure(e);
    }
    loadedBytes -= deferredBytes(key, record);
  }

  /// Returns the part of a sorted record that counts as progress only once it is installed.
  private static long deferredBytes(byte[] key, StoredRecord record) {
    return record.isLive() ? (key.length + record.encodedSize()) / 2 : 0;
  }

  private void installSorted() {
    if (sorter == null) {
      return;
    }
    try (ExternalSorter records = sorter) {
      sorter = null;
      byte[] previousKey = {}; // only the placeholder has been installed
      ExternalSorter.Merge rows = records.sorted();
      for (ExternalSorter.Row row = rows.next(); row != null; row = rows.next()) {
        commitIfFull();
        StoredRecord record = StoredRecord.parse(row.payload());
        if (record.isLive() && !Arrays.equals(row.key(), previousKey)) {
          keyWriter.installFirstRestored(row.key(), record);
        } else {
          keyWriter.installRestored(row.key(), record);
        }
        previousKey = row.key();
        loadedBytes += deferredBytes(row.key(), record);
      }
    } catch (IOException e) {
      throw sortFailure(e);
    }
  }

  private static StorageException sortFailure(IOException cause) {
    return StorageException.of("sort the keys", cause);
  }

  private void checkRestorable(long revision) {
    Invariant.check(
        revision <= counters.compactedRevision
            && counters.currentRevision == Math.max(1, counters.compactedRevision),
        "revision %d cannot be restored after revision %d",
        revision,
        counters.currentRevision);
  }

  /// Replays a put and returns the new key-value.
  ///
  /// @param revision the revision of the put, which must immediately follow that of the previous
  ///   change
  public StoredKeyValue put(Revision revision, ByteString key, ByteString value, long lease) {
    installSorted();
    commitIfFull();
    counters.currentRevision = revision.main();
    KeyWriter.Update update = keyWriter.put(key.toByteArray(), value, lease, revision);
    loadedBytes += StateRecord.versionBytes(update.key(), update.newRecord());
    return StoredKeyValue.of(update.key(), update.newRecord(), value);
  }

  /// Replays a delete and returns whether the key was live.
  ///
  /// @param revision see [#put]
  public boolean delete(Revision revision, ByteString key) {
    installSorted();
    commitIfFull();
    counters.currentRevision = revision.main();
    StoredRecord liveRecord = keyWriter.getLive(key);
    if (liveRecord != null) {
      keyWriter.delete(key.toByteArray(), liveRecord, revision);
    }
    return liveRecord != null;
  }

  private void commitIfFull() {
    if (batch.isFull()) {
      batch.commit(0, 0);
      batch = store.newBatch();
    }
    if (loadedBytes - reportedBytes >= PROGRESS_STEP_BYTES) {
      reportedBytes = loadedBytes;
      progress.accept(loadedBytes);
    }
  }

  /// Commits the remaining changes. The store's applied index is still 0.
  public void finish() {
    installSorted();
    store.view().latestRecords.endBulkLoad();
    batch.commit(0, 0);
    progress.accept(loadedBytes);
  }

  /// Deletes the file of an unfinished sort.
  @Override
  public void close() {
    try {
      if (sorter != null) {
        sorter.close();
      }
    } catch (IOException e) {
      throw sortFailure(e);
    }
  }
}
