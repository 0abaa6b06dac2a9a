package io.kvorum.mvcc.rocks;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongSupplier;

/// Writes not-yet-visible rows on a background thread while the `apply` thread prepares the next
/// ones. At most one write is in flight. Confined to the `apply` thread.
final class EarlyWrites implements AutoCloseable {
  private CompletableFuture<Long> current = CompletableFuture.completedFuture(0L);
  private long bytes;

  /// Starts a write once the previous one has completed.
  ///
  /// @param piece writes rows and returns their size; must not access state confined to the `apply`
  ///   thread
  void begin(LongSupplier piece) {
    finish();
    current =
        CompletableFuture.supplyAsync(
            piece::getAsLong, task -> Thread.ofPlatform().name("background-writer").start(task));
  }

  /// Waits for the in-flight write. Throws [StorageFailure] if it failed.
  void finish() {
    try {
      bytes += current.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof StorageFailure failure) {
        throw failure;
      }
      throw e;
    } finally {
      current = CompletableFuture.completedFuture(0L);
    }
  }

  /// Returns the number of bytes written since the last call.
  long takeBytes() {
    long taken = bytes;
    bytes = 0;
    return taken;
  }

  /// Waits for the in-flight write, ignoring any failure since its result is no longer needed.
  @Override
  public void close() {
    current.handle((written, failure) -> written).join();
  }
}
