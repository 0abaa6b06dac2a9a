package io.kvorum.mvcc.rocks;

import io.kvorum.common.Threads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongSupplier;

/// Writes not-yet-visible rows on a background thread while the `apply` thread prepares the next
/// ones. At most one write is in flight. Confined to the `apply` thread.
final class BackgroundWriter implements AutoCloseable {
  private CompletableFuture<Long> inFlight = CompletableFuture.completedFuture(0L);
  private long bytesWritten;

  /// Starts a write once the previous one has completed.
  ///
  /// @param write writes rows and returns their size; must not access state confined to the `apply`
  ///   thread
  void submit(LongSupplier write) {
    await();
    inFlight =
        CompletableFuture.supplyAsync(write::getAsLong, Threads.threadPerTask("background-writer"));
  }

  /// Waits for the in-flight write. Throws [StorageException] if it failed.
  void await() {
    try {
      bytesWritten += inFlight.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof StorageException failure) {
        throw failure;
      }
      throw e;
    } finally {
      inFlight = CompletableFuture.completedFuture(0L);
    }
  }

  /// Returns the number of bytes written since the last call.
  long getAndResetBytesWritten() {
    long result = bytesWritten;
    bytesWritten = 0;
    return result;
  }

  /// Waits for the in-flight write, ignoring any failure since its result is no longer needed.
  @Override
  public void close() {
    inFlight.handle((result, failure) -> result).join();
  }
}
