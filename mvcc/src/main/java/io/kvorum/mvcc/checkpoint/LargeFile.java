package io.kvorum.mvcc.checkpoint;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;

/// Writes and deletes files of any size in small steps, because the syncs of the log wait for all
/// that the disk has to do before them (decision 18).
public final class LargeFile {
  private static final long UNSYNCED_BYTES = 1 << 20;
  private static final long DELETED_BYTES = 2 << 20;
  private static final long DELETION_PAUSE_NANOS = 15_625_000;

  private LargeFile() {}

  /// Returns a stream that writes to a file from its position on. Another thread syncs every MiB
  /// while the next one is written. Otherwise the system would collect hundreds of them, and then
  /// write all at once. [OutputStream#flush] waits for the last sync, whose failure nobody else
  /// would notice.
  public static OutputStream output(FileChannel file) {
    return new OutputStream() {
      private CompletableFuture<Void> sync = CompletableFuture.completedFuture(null);
      private long unsynced;

      @Override
      public void write(int single) throws IOException {
        write(new byte[] {(byte) single}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int from, int length) throws IOException {
        ByteBuffer rest = ByteBuffer.wrap(bytes, from, length);
        while (rest.hasRemaining()) {
          unsynced += file.write(rest);
        }
        if (unsynced >= UNSYNCED_BYTES) {
          awaitSync();
          sync = CompletableFuture.runAsync(this::sync, Thread::startVirtualThread);
          unsynced = 0;
        }
      }

      @Override
      public void flush() throws IOException {
        awaitSync();
      }

      private void sync() {
        try {
          file.force(false);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }

      private void awaitSync() throws IOException {
        try {
          sync.join();
        } catch (CompletionException e) {
          throw new IOException("cannot sync a large file", e.getCause());
        }
      }
    };
  }

  /// Deletes a file. Its name is gone on return, and its space becomes free as [#closeDeleted]
  /// says.
  public static void delete(Path file) throws IOException {
    closeDeleted(
        FileChannel.open(file, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE));
  }

  /// Closes a file that has no name any more. Another thread frees 128 MiB of its space per second.
  /// The end of the process frees the rest.
  public static void closeDeleted(FileChannel file) {
    Thread _ = Thread.startVirtualThread(() -> empty(file));
  }

  private static void empty(FileChannel deleted) {
    try (deleted) {
      for (long bytes = deleted.size(); bytes > DELETED_BYTES; bytes -= DELETED_BYTES) {
        deleted.truncate(bytes - DELETED_BYTES);
        LockSupport.parkNanos(DELETION_PAUSE_NANOS);
      }
    } catch (IOException _) {
      // The file is closed, so the system frees the rest.
    }
  }
}
