package io.kvorum.server;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Closes the parts of a member and reports why it ends. A member ends because its caller closes
/// it, its start fails halfway, a failure stops it, or its cluster has removed it.
///
/// Every part that has threads, files or native memory is added here. [#close] closes the newest
/// part first, and goes on if one cannot be closed. Only one thread at a time may add or close
/// parts; any thread may report a failure or the removal.
class Lifetime implements Thread.UncaughtExceptionHandler, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Lifetime.class);

  private final Consumer<Throwable> whenFailed;
  private final Runnable whenRemoved;
  private final Deque<AutoCloseable> parts = new ArrayDeque<>();
  private final AtomicBoolean isFailed = new AtomicBoolean();
  private final CompletableFuture<Void> failure = new CompletableFuture<>();
  private volatile Runnable halt = () -> {};

  /// @param whenFailed called once, by any thread, with the failure that stops the member
  /// @param whenRemoved called once when the cluster has removed the member and it may end
  Lifetime(Consumer<Throwable> whenFailed, Runnable whenRemoved) {
    this.whenFailed = whenFailed;
    this.whenRemoved = whenRemoved;
  }

  /// Adds a part that [#close] will close. Add each part as soon as it holds something to close.
  ///
  /// @return the argument
  <T extends AutoCloseable> T add(T part) {
    parts.push(part);
    return part;
  }

  /// Sets the action that stops the member from sending or acknowledging anything after a failure.
  /// It must not block.
  void haltedBy(Runnable how) {
    halt = how;
  }

  /// Stops the member because of a failure. Only the first failure is reported, since later ones
  /// follow from it.
  void fail(Throwable cause) {
    if (!isFailed.compareAndSet(false, true)) {
      return;
    }
    try {
      halt.run();
    } finally {
      whenFailed.accept(cause); // comes first: it may end the process with a status of its own
      failure.completeExceptionally(cause);
    }
  }

  boolean hasFailed() {
    return isFailed.get();
  }

  @Override
  public void uncaughtException(Thread thread, Throwable error) {
    log.atError().addKeyValue("thread", thread.getName()).log("uncaught error");
    fail(error);
  }

  /// Makes `result` fail when the member fails, so that a start does not wait for ever.
  ///
  /// @return the argument
  <T> CompletableFuture<T> orFailure(CompletableFuture<T> result) {
    var unused =
        failure.whenComplete(
            (value, cause) -> {
              result.completeExceptionally(cause);
            });
    return result;
  }

  /// Checks that the member has not failed while it started.
  ///
  /// @throws StartFailure with the cause, if it has
  void requireNoFailure() throws StartFailure {
    if (failure.isCompletedExceptionally()) {
      throw new StartFailure("the member failed while it started", failure.exceptionNow());
    }
  }

  /// Reports that the cluster has removed this member for good.
  void removed() {
    whenRemoved.run();
  }

  /// Closes all parts, the newest first. A second call does nothing.
  ///
  /// @throws IllegalStateException after all parts were tried, if some could not be closed; its
  ///   suppressed exceptions say why
  @Override
  public void close() {
    IllegalStateException incomplete = new IllegalStateException("some parts were not closed");
    while (!parts.isEmpty()) {
      try {
        parts.pop().close();
      } catch (Throwable e) {
        incomplete.addSuppressed(e);
      }
    }
    if (incomplete.getSuppressed().length > 0) {
      throw incomplete;
    }
  }
}
