package io.kvorum.archive;

import io.kvorum.backup.BackupRestore;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.replica.state.RevisionBump;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.zip.CRC32C;

/// Creates a new member's data directory from an archive. Members that are restored from the same
/// objects, with the same initial cluster, revision, and bump, form one cluster.
///
/// @param revisionBump 0 to keep the restored revision. Otherwise, the store starts this far beyond
///   it, with its history compacted, and the cluster raises the revision to the
///   [floor][RevisionBump] when it forms. A client that resumes a watch from before the restore
///   then gets an error, and relists
public record ArchiveRestore(
    ArchiveReader reader, Timeline.Plan plan, long revisionBump, BackupRestore.Target target) {
  /// Creates the member, which is durable on return. If this fails, no member is created.
  ///
  /// @return the store's current revision
  public long run(LogOptions logOptions, ArchiveReader.Listener listener)
      throws IOException, DataDirectoryException {
    // The base is on disk twice: as a file, and in the store.
    long requiredBytes = plan.base().content().rawBytes() + plan.bytes();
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
      List<Member> members = target.bootstrap().members();
      long revision = batch.currentRevision() + revisionBump;
      if (revisionBump == 0) {
        ClusterState.bootstrap(batch, members, fingerprint(restored.plan(), revision));
      } else {
        RevisionBump.skipTo(revision, batch);
        ClusterState.bootstrapWithBump(batch, members, fingerprint(restored.plan(), revision));
      }
      batch.commit(BackupRestore.RESTORED_ENTRY_ID.index(), BackupRestore.RESTORED_ENTRY_ID.term());
      reclaim(keys);
      return keys.currentRevision();
    }
  }

  /// Returns a checksum of what was restored. It becomes the origin of the new incarnation, so
  /// members that were restored differently reject each other. Like the fingerprint of a backup
  /// file (decision 18), it is never 0, which stands for a cluster that was not restored.
  private static long fingerprint(Timeline.Plan used, long revision) {
    String last = used.segments().isEmpty() ? "" : used.segments().getLast().id();
    CRC32C crc = new CRC32C();
    crc.update(
        (used.base().content().checksum() + last + " " + used.revision() + " " + revision)
            .getBytes(StandardCharsets.US_ASCII));
    return (1L << Integer.SIZE) | crc.getValue();
  }

  /// Frees the disk space of the history that was replayed and then compacted. The store does part
  /// of that work during commits, and no applier is running, so this thread commits an empty batch
  /// whenever the store asks for one.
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
