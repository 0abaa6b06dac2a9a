package io.kvorum.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.rocks.FlushGate;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Checks mvcc-W5 for everything that makes RocksDB flush.
class FlushGateTest {
  @TempDir private Path directory;
  private TestStore store;
  private FlushGate gate;

  enum Trigger {
    FLUSH,
    CHECKPOINT,
    COMPACTION,
    FULL_MEMTABLES
  }

  /// The log has the first entry, which has been flushed, but not the second.
  @BeforeEach
  void applyAhead() {
    StoreOptions options = TestStore.SMALL.withNativeBudgetBytes(16 << 20).withGatedFlushes(true);
    store = TestStore.in(directory.resolve("db"), options);
    gate = store.store().flushGate();
    gate.onLogDurable(1);
    put("durable");
    store.store().flush();
    put("ahead");
  }

  @AfterEach
  void close() {
    store.store().closeWithoutFlush();
  }

  private void put(String value) {
    gate.beforeApplying(store.store().appliedIndex() + 1);
    store.put("key", value);
  }

  /// Returns once RocksDB waits at the gate.
  private CompletableFuture<Void> startFlush(Trigger trigger) {
    MvccStore current = store.store();
    Runnable task =
        switch (trigger) {
          case FLUSH -> current::flush;
          case CHECKPOINT -> () -> current.checkpoint(directory.resolve("copy"));
          case COMPACTION -> current.database().engine()::compactKeys;
          case FULL_MEMTABLES -> {
            for (int i = 0; i < 1_300; i++) { // fills the memtables once, but not twice
              put("v".repeat(1_300));
            }
            yield () -> {};
          }
        };
    var result = CompletableFuture.runAsync(task, Thread.ofPlatform()::start);
    while (Thread.getAllStackTraces().values().stream()
        .flatMap(Stream::of)
        .noneMatch(frame -> frame.getClassName().equals(FlushGate.class.getName()))) {
      LockSupport.parkNanos(10_000_000);
    }
    return result;
  }

  @ParameterizedTest
  @EnumSource
  void flushWaits_logStops_nothingBecomesDurable(Trigger trigger) {
    CompletableFuture<Void> flush = startFlush(trigger);
    put("writes continue");

    gate.onLogStopped();

    var _ = flush.exceptionally(_ -> null).join();
    store.restart();
    assertThat(store.keyValues(0)).containsExactly("key=durable");
  }

  @ParameterizedTest
  @EnumSource
  void flushWaits_logCatchesUp_finishes(Trigger trigger) {
    CompletableFuture<Void> flush = startFlush(trigger);
    long index = store.store().appliedIndex();

    gate.onLogDurable(index);

    flush.join();
    store.restart();
    assertThat(store.store().appliedIndex()).isEqualTo(index);
  }
}
