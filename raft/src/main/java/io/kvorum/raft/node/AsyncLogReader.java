package io.kvorum.raft.node;

import io.kvorum.common.Threads;
import io.kvorum.raft.Entry;
import io.kvorum.raft.Ready.LogRead;
import io.kvorum.raft.log.LogCompactedException;
import io.kvorum.raft.log.LogStore;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/// Reads evicted entries from disk for slow followers, on the `log-reads` thread. The core has at
/// most one read outstanding per follower.
final class AsyncLogReader implements AutoCloseable {
  private static final long KEEP_ALIVE_SECONDS = 30;

  private final LogStore log;
  private final BiConsumer<LogRead, List<Entry>> onRead;
  private final Consumer<Throwable> onFailure;
  private final ExecutorService executor;
  private volatile boolean isClosing;

  /// @param onRead receives the result of each read, which is empty if the entries were compacted
  /// @param onFailure called if the log cannot be read
  AsyncLogReader(
      LogStore log, BiConsumer<LogRead, List<Entry>> onRead, Consumer<Throwable> onFailure) {
    this.log = log;
    this.onRead = onRead;
    this.onFailure = onFailure;
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            1,
            1,
            KEEP_ALIVE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Threads.factory("log-reads"));
    pool.allowCoreThreadTimeOut(true);
    this.executor = pool;
  }

  void start(LogRead read) {
    executor.execute(() -> execute(read));
  }

  private void execute(LogRead read) {
    if (isClosing) {
      return;
    }
    try {
      onRead.accept(read, log.read(read.fromIndex(), read.toIndex(), read.maxBytes()));
    } catch (LogCompactedException e) {
      onRead.accept(read, List.of());
    } catch (IOException | RuntimeException failure) {
      onFailure.accept(failure);
    }
  }

  /// Waits for the current read and cancels the queued ones. The read is not interrupted, because
  /// that would look like a disk failure.
  @Override
  public void close() {
    isClosing = true;
    executor.shutdown();
    boolean wasInterrupted = false;
    while (!executor.isTerminated()) {
      try {
        executor.awaitTermination(1, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        wasInterrupted = true;
      }
    }
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
