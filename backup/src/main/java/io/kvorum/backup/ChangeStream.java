package io.kvorum.backup;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/// Decodes a backup's changes on a dedicated thread, prefetching one chunk ahead of the caller.
final class ChangeStream implements AutoCloseable {
  /// Large enough to amortize the handoff, and small enough for a small heap.
  private static final int PIECE_BYTES = 1 << 20;

  private final BoltRows rows;
  private final ChangeOrder order;
  private final ExecutorService decoder =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("decode-backup").factory());
  private CompletableFuture<List<StoredChange>> ahead;

  ChangeStream(BackupFile file) throws DamagedBackup {
    this.rows = file.changes();
    this.order = new ChangeOrder(file.compactedRevision());
    this.ahead = decodeAhead();
  }

  private CompletableFuture<List<StoredChange>> decodeAhead() {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return decode();
          } catch (DamagedBackup e) {
            throw new CompletionException(e);
          }
        },
        decoder);
  }

  private List<StoredChange> decode() throws DamagedBackup {
    List<StoredChange> piece = new ArrayList<>();
    long bytes = 0;
    while (bytes < PIECE_BYTES && rows.next()) {
      piece.add(order.take(rows.key(), rows.value()));
      bytes += rows.value().length;
    }
    return piece;
  }

  /// Returns the next chunk of changes in order, or an empty list at the end.
  List<StoredChange> next() throws DamagedBackup {
    List<StoredChange> piece;
    try {
      piece = ahead.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof DamagedBackup damage) {
        throw damage;
      }
      throw e;
    }
    if (!piece.isEmpty()) {
      ahead = decodeAhead();
    }
    return piece;
  }

  /// Waits until the decoder thread has stopped reading the file.
  @Override
  public void close() {
    decoder.close();
  }
}
