package io.kvorum.mvcc.checkpoint;

import io.kvorum.common.Threads;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/// Writes large files with incremental fsyncs, because a WAL fsync has to wait for all I/O queued
/// ahead of it (decision 4).
public final class IncrementalSync {
  private static final long BYTES_PER_SYNC = 1 << 20;

  private IncrementalSync() {}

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
