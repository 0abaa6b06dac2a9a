package io.kvorum.backup;

import io.kvorum.common.DiskBudget;
import io.kvorum.common.FileOperations;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.BulkLoader;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.Projection;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.StoredKeyValue;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;

/// Builds a store from a backup (decision 18): first the keys as of the compacted revision, then
/// every later change in order, then leases, users and roles.
///
/// Changes take the same code path as those applied from the log, so the store has the same hash as
/// any other with the same history. Not thread-safe.
public final class StoreRestorer {
  /// The TTL of a lease that the backup no longer has. Its owner gets this long to renew it.
  private static final long RECREATED_LEASE_TTL_SECONDS = 60;

  private static final int CHUNK_KEYS = 1_000;
  private static final int CHUNK_BYTES = 1 << 20;

  private final MvccStore store;
  private ApplyBatch batch;

  private StoreRestorer(MvccStore store) {
    this.store = store;
    this.batch = store.newBatch();
  }

  /// The part of the history to restore.
  ///
  /// @param compacted the store's compacted revision: either the file's, or a revision beyond the
  ///   file's latest one, at which the store then starts
  /// @param last the last of the file's revisions to restore
  public record Revisions(long compacted, long last) {}

  /// Creates and opens the store in `directory`, with an applied index of 0.
  ///
  /// @param grantIndex the log index to record as the grant index of all leases
  /// @param progress periodically receives the number of bytes restored
  /// @param keySizes receives the size of each restored key
  /// @throws CorruptBackupException if the file is inconsistent, in which case the directory is
  ///   unusable
  public static MvccStore create(
      Path directory,
      StoreOptions options,
      BackupFile file,
      Revisions revisions,
      long grantIndex,
      LongConsumer progress,
      IntConsumer keySizes)
      throws CorruptBackupException {
    MvccStore store = MvccStore.open(directory, options);
    try (BulkLoader loader = new BulkLoader(store, revisions.compacted(), progress)) {
      if (FileOperations.usableBytes(directory) >= DiskBudget.sortedRestoreBytes(file.bytes())) {
        loader.sortKeysIn(directory.resolve("keys.sort"));
      }
      restoreKeys(file, loader, revisions, keySizes);
      StoreRestorer restorer = new StoreRestorer(store);
      BackupContents contents = new BackupContents(file);
      contents.forEachLease(grantIndex, restorer::restoreLease);
      if (revisions.last() < file.latestRevision()) {
        restorer.recreateMissingLeases(grantIndex);
      }
      contents.authRecords().forEach(restorer.batch::putAuth);
      restorer.commit();
      return store;
    } catch (Throwable failure) {
      store.close();
      throw failure;
    }
  }

  private static void restoreKeys(
      BackupFile file, BulkLoader loader, Revisions revisions, IntConsumer keySizes)
      throws CorruptBackupException {
    try (ChangeStream changes = new ChangeStream(file)) {
      for (List<StoredChange> chunk = changes.next(); !chunk.isEmpty(); chunk = changes.next()) {
        for (StoredChange change : chunk) {
          if (change.revision().main() > revisions.last()) {
            loader.finish();
            return;
          }
          if (change.revision().main() > revisions.compacted()) {
            replay(change, loader);
          } else if (change.isRevisionBump()) {
            continue; // the loader writes its own placeholder
          } else if (change.isDelete()) {
            loader.restoreDelete(change.kv().key(), change.revision().main());
          } else {
            loader.restore(change.kv());
          }
          keySizes.accept(change.kv().key().size());
        }
      }
    }
    loader.finish();
  }

  /// Replays a change and verifies that it produces the recorded result.
  private static void replay(StoredChange change, BulkLoader loader) throws CorruptBackupException {
    StoredKeyValue kv = change.kv();
    long revision = change.revision().main();
    if (change.isDelete()) {
      if (!loader.delete(change.revision(), kv.key())) {
        throw new CorruptBackupException(
            "revision " + revision + " deletes a key that does not exist");
      }
      return;
    }
    StoredKeyValue result = loader.put(change.revision(), kv.key(), kv.value(), kv.lease());
    if (result.version() != kv.version() || result.createRevision() != kv.createRevision()) {
      throw new CorruptBackupException(
          "key mismatch at revision %d: found version %d and create revision %d, expected %d and %d"
              .formatted(
                  revision,
                  kv.version(),
                  kv.createRevision(),
                  result.version(),
                  result.createRevision()));
    }
  }

  private void commitIfLarge() {
    if (batch.isFull()) {
      commit();
      batch = store.newBatch();
    }
  }

  private void commit() {
    batch.commit(0, 0);
  }

  private void restoreLease(LeaseRecord lease) {
    batch.putLease(lease);
    commitIfLarge();
  }

  /// Gives every key whose lease is missing a short one. No batch must be open.
  public static void recreateMissingLeases(MvccStore store, long grantIndex) {
    StoreRestorer restorer = new StoreRestorer(store);
    restorer.recreateMissingLeases(grantIndex);
    restorer.commit();
  }

  /// Recreates the leases that ended after the restored revision. Leases have no history, so their
  /// keys would otherwise never expire.
  private void recreateMissingLeases(long grantIndex) {
    RangeCursor keys;
    try (ReadTxn txn = store.read()) {
      keys = txn.cursor(RangeQuery.all(KeyRange.all()).withProjection(Projection.METADATA), 0);
    }
    while (!keys.isExhausted()) {
      for (StoredKeyValue kv : keys.next(CHUNK_KEYS, CHUNK_BYTES)) {
        if (kv.lease() != 0 && batch.lease(kv.lease()).isEmpty()) {
          batch.putLease(new LeaseRecord(kv.lease(), RECREATED_LEASE_TTL_SECONDS, 0, grantIndex));
          commitIfLarge();
        }
      }
    }
  }
}
