package io.kvorum.backup;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/// A read of a backup file that runs on another thread. It must be closed before the file.
final class BackgroundRead<T> implements AutoCloseable {
  private final CompletableFuture<T> result;

  @FunctionalInterface
  interface Read<T> {
    T run() throws CorruptBackupException;
  }

  BackgroundRead(Executor executor, Read<T> read) {
    this.result =
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return read.run();
              } catch (CorruptBackupException e) {
                throw new CompletionException(e);
              }
            },
            executor);
  }

  /// Waits for the result.
  T get() throws CorruptBackupException {
    try {
      return result.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof CorruptBackupException corruption) {
        throw corruption;
      }
      throw e;
    }
  }

  /// Waits until the read has ended, whether or not it succeeds.
  @Override
  public void close() {
    result.handle((value, failure) -> true).join();
  }
}
