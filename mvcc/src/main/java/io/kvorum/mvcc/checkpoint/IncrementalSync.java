package io.kvorum.mvcc.checkpoint;

import io.kvorum.common.Threads;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;

/// Writes and deletes large files with incremental fsyncs, because a WAL fsync has to wait for all
/// I/O queued ahead of it (decision 4).
public final class IncrementalSync {
  private static final long BYTES_PER_SYNC = 1 << 20;

  /// The same as RocksDB's default for its own files.
  private static final long BYTES_PER_TRUNCATION = 64 << 20;

  /// Lets the fsyncs that have queued up meanwhile through, and still frees 100 GB in minutes.
  private static final Duration TRUNCATION_PAUSE = Duration.ofMillis(50);

  private IncrementalSync() {}

  /// Deletes a temporary file, if it exists. Nothing else may have it open, or link to it.
  ///
  /// Freeing many gigabytes at once can occupy the disk for seconds, above all if the file system
  /// discards the blocks. The file is therefore truncated in steps, and each step is followed by a
  /// pause. An interrupted thread deletes the rest at once.
  public static void delete(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      while (channel.size() > BYTES_PER_TRUNCATION) {
        channel.truncate(channel.size() - BYTES_PER_TRUNCATION).force(true);
        LockSupport.parkNanos(TRUNCATION_PAUSE.toNanos());
      }
    } catch (NoSuchFileException | ClosedByInterruptException ignored) {
      // There is nothing to truncate, or no time.
    } finally {
      Files.deleteIfExists(file);
    }
  }

  /// Returns a stream that writes to `file` from its current position. Each MiB is fsynced in the
  /// background while the next is written; otherwise the kernel would accumulate hundreds of MiB of
  /// dirty pages and write them in one burst. [OutputStream#flush] waits for the last fsync, whose
  /// failure would otherwise go unnoticed.
  public static OutputStream newOutputStream(FileChannel file) {
    return new OutputStream() {
      private CompletableFuture<Void> sync = CompletableFuture.completedFuture(null);
      private long unsyncedBytes;

      @Override
      public void write(int b) throws IOException {
        write(new byte[] {(byte) b}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(bytes, offset, length);
        while (buffer.hasRemaining()) {
          unsyncedBytes += file.write(buffer);
        }
        if (unsyncedBytes >= BYTES_PER_SYNC) {
          awaitSync();
          sync = CompletableFuture.runAsync(this::sync, Threads.threadPerTask("file-sync"));
          unsyncedBytes = 0;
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
          throw new IOException("background fsync failed", e.getCause());
        }
      }
    };
  }
}
