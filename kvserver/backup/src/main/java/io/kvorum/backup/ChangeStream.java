package io.kvorum.backup;

import io.kvorum.common.Threads;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/// Decodes a backup's changes on a dedicated thread, prefetching one chunk ahead of the caller.
final class ChangeStream implements AutoCloseable {
  /// Large enough to amortize the handoff, and small enough for a small heap.
  private static final int CHUNK_BYTES = 1 << 20;

  private final BoltCursor rows;
  private final RevisionSequenceValidator validator;
  private final ExecutorService decoder =
      Executors.newSingleThreadExecutor(Threads.factory("decode-backup"));
  private BackgroundRead<List<StoredChange>> prefetched;

  ChangeStream(BackupFile file) throws CorruptBackupException {
    this.rows = file.changes();
    this.validator = new RevisionSequenceValidator(file.compactedRevision());
    this.prefetched = new BackgroundRead<>(decoder, this::decode);
  }

  private List<StoredChange> decode() throws CorruptBackupException {
    List<StoredChange> chunk = new ArrayList<>();
    long bytes = 0;
    while (bytes < CHUNK_BYTES && rows.next()) {
      chunk.add(validator.next(rows.key(), rows.value()));
      bytes += rows.value().length;
    }
    return chunk;
  }

  /// Returns the next chunk of changes in order, or an empty list at the end.
  List<StoredChange> next() throws CorruptBackupException {
    List<StoredChange> chunk = prefetched.get();
    if (!chunk.isEmpty()) {
      prefetched = new BackgroundRead<>(decoder, this::decode);
    }
    return chunk;
  }

  /// Waits until the decoder thread has stopped reading the file.
  @Override
  public void close() {
    decoder.close();
  }
}
