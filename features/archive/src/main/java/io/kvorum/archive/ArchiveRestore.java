package io.kvorum.archive;

import io.kvorum.backup.BackupRestore;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreRebase;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.state.ClusterState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.zip.CRC32C;

/// Creates a new member's data directory from an archive. Members that are restored from the same
/// objects, with the same initial cluster, revision, and bump, form one cluster.
///
/// @param revisionBump if not 0, the store starts this far beyond every archived revision, rounded
///   up to a billion, and is compacted there, so that clients notice the restore
public record ArchiveRestore(
    ArchiveReader reader, Timeline.Plan plan, long revisionBump, BackupRestore.Target target) {
  /// Members get the same revision even if the archive grows between their restores.
  private static final long ROUNDING = 1_000_000_000;

  /// Returns the revision that a bump counts from, for a timeline that ends at `lastRevision`.
  public static long roundUp(long lastRevision) {
    return Math.ceilDiv(lastRevision, ROUNDING) * ROUNDING;
  }

  /// Creates the member, which is durable on return. If this fails, no member is created.
  ///
  /// @return the store's current revision
  public long run(LogOptions logOptions, ArchiveReader.Listener listener)
      throws IOException, DataDirectoryException {
    // The base is on disk twice: as a file, and in the store.
    long requiredBytes =
        plan.base().content().rawBytes()
            + plan.contents().mapToLong(ArchiveObject.Content::rawBytes).sum();
    return target.create(requiredBytes, logOptions, directory -> restoreStore(directory, listener));
  }

  private long restoreStore(DataDirectory directory, ArchiveReader.Listener listener)
      throws IOException {
    var store =
        new ArchiveReader.Target(
            directory.database(),
            BackupRestore.storeOptions(directory),
            directory.tempDirectory(),
            false);
    ArchiveReader.Restored restored = reader.restore(plan, store, listener);
    try (MvccStore keys = restored.store()) {
      ApplyBatch batch = keys.newBatch();
      if (revisionBump > 0) {
        StoreRebase rebase = batch.rebase();
        rebase.begin(roundUp(plan.timeline().lastRevision()) + revisionBump);
        rebase.finish();
      }
      ClusterState.bootstrap(
          batch,
          target.bootstrap().members(),
          fingerprint(restored.plan(), batch.currentRevision()));
      batch.commit(BackupRestore.RESTORED_ENTRY_ID.index(), BackupRestore.RESTORED_ENTRY_ID.term());
      reclaim(keys);
      return keys.currentRevision();
    }
  }

  /// Like a backup's fingerprint (decision 18), the result is never 0.
  private static long fingerprint(Timeline.Plan used, long revision) {
    String last = used.segments().isEmpty() ? "" : used.segments().getLast().id();
    CRC32C crc = new CRC32C();
    crc.update(
        (used.base().content().checksum() + last + " " + used.revision() + " " + revision)
            .getBytes(StandardCharsets.US_ASCII));
    return (1L << Integer.SIZE) | crc.getValue();
  }

  /// Removes the history that was replayed and then compacted, for which this thread has to commit.
  private static void reclaim(MvccStore store) {
    Semaphore work = new Semaphore(0);
    store.setPurgeListener(work::release);
    CompletableFuture<Void> done = store.compactPhysically(store.compactedRevision());
    var unused = done.whenComplete((result, failure) -> work.release());
    for (work.acquireUninterruptibly(); !done.isDone(); work.acquireUninterruptibly()) {
      store.newBatch().commit(store.appliedIndex(), store.appliedTerm());
    }
    done.join();
  }
}
