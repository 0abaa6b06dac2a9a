package io.kvorum.mvcc.rocks;

import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Latches a store's first failure. Every storage error is reported here before it is thrown, so
/// the member stops no matter how the caller handles the exception (decision 7). Thread-safe.
public final class FailureLatch {
  private final CompletableFuture<Throwable> firstFailure = new CompletableFuture<>();

  /// Records a failure and notifies the listeners. Only the first call has any effect.
  public void report(Throwable failure) {
    firstFailure.complete(failure);
  }

  /// Registers a listener for the first failure. It is invoked immediately if one has already
  /// occurred.
  public void addListener(Consumer<Throwable> listener) {
    var unused = firstFailure.thenAccept(listener);
  }

  public Optional<Throwable> failure() {
    return Optional.ofNullable(firstFailure.getNow(null));
  }

  /// Reports a failure of the database in `directory`, and returns the exception to throw.
  StorageException report(StorageException failure, Path directory) {
    StorageException withPath = failure.withDirectory(directory.toString());
    report(withPath);
    return withPath;
  }
}
