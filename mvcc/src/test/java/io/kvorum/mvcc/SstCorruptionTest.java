package io.kvorum.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.mvcc.HistoryEvent.PrevKvMode;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoreOpenException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Flips a bit in SST files and checks that the store reports the corruption, whichever operation
/// detects it (decision 7).
class SstCorruptionTest {
  private static final String VALUE = "this value gets damaged";

  @TempDir private Path directory;

  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
  private TestStore store;
  private long corruptRevision;

  @BeforeEach
  void openCorrupted() throws IOException {
    try (TestStore intact = TestStore.in(database())) {
      // Merging two overlapping files yields one that RocksDB will not compact automatically.
      intact.put("a", "first");
      intact.put("z", "last");
      intact.defragment();
      corruptRevision = intact.put("m", VALUE).getFirst().revision();
      for (int key = 0; key < 20; key++) { // keeps the other rows in other blocks
        intact.put("filler/" + key, "v".repeat(2000));
        intact.put("more filler/" + key, "v".repeat(2000));
      }
      intact.put("z", "last");
      intact.defragment();
    }
    for (Path table : sstFiles()) {
      byte[] bytes = Files.readAllBytes(table);
      int at = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(VALUE);
      if (at >= 0) {
        bytes[at] ^= 1;
        Files.write(table, bytes);
      }
    }
    store = TestStore.in(database());
    store.store().addFailureListener(failure::complete);
  }

  @AfterEach
  void close() {
    store.store().closeWithoutFlush();
  }

  private Path database() {
    return directory.resolve("db");
  }

  private List<Path> sstFiles() throws IOException {
    try (Stream<Path> files = Files.list(database())) {
      return files.filter(file -> file.toString().endsWith(".sst")).toList();
    }
  }

  private void assertReported(ThrowingCallable operation) {
    assertThatThrownBy(operation).isInstanceOf(StorageException.class);
    assertThat(failure).isDone();
    assertThat(failure.join()).hasMessageContaining(".sst");
  }

  @Test
  void corruptBlock_get_failsTheStore() {
    assertReported(() -> store.range(RangeQuery.all(TestStore.single("m")), 0));
  }

  @Test
  void corruptBlock_range_failsTheStore() {
    assertReported(() -> store.keyValues(0));
  }

  @Test
  void corruptBlock_historyRead_failsTheStore() {
    assertReported(() -> store.history(corruptRevision));
  }

  @Test
  void corruptBlock_changesRead_failsTheStore() {
    Revision from = new Revision(corruptRevision, 0);
    try (ReadTxn read = store.store().read()) {
      assertReported(() -> read.forEachEvent(from, corruptRevision, PrevKvMode.INCLUDE, _ -> true));
    }
  }

  @Test
  void corruptBlock_hashed_failsTheStore() {
    assertReported(() -> store.hashKv(0));
  }

  @Test
  void corruptBlock_compactedInTheBackground_failsAnIdleStore() throws Exception {
    // RocksDB compacts once six files overlap, if not sooner, and retries after reopening.
    var _ =
        catchThrowable(() -> {
          for (int files = 0; files < 6; files++) {
            store.put("a", "first");
            store.put("n", "behind the damaged key");
            store.store().flush();
          }
        });
    CompletableFuture<Throwable> whileIdle = new CompletableFuture<>();

    store.crash();
    store.store().addFailureListener(whileIdle::complete);

    assertThat(whileIdle.get(60, TimeUnit.SECONDS)).hasMessageContaining(".sst");
  }

  /// A flush waits for as long as a compaction fails, if that has left too many files.
  @Test
  void corruptBlock_compactedWhileAFlushWaits_failsTheStore() throws Exception {
    CompletableFuture<Void> release = new CompletableFuture<>();
    store.store().addDurableIndexListener(_ -> release.join());
    store.store().flushAsync();
    try {
      var _ =
          catchThrowable(() -> {
            for (int files = 0; files < 6; files++) {
              store.put("a", "first");
              store.put("n", "behind the damaged key");
              store.store().database().engine().flush();
            }
          });

      assertThat(failure.get(60, TimeUnit.SECONDS)).hasMessageContaining(".sst");
    } finally {
      release.complete(null);
    }
  }

  @Test
  void corruptBlock_checkpointVerified_isRejected() {
    Path checkpoint = directory.resolve("checkpoint");
    store.store().checkpoint(checkpoint);

    assertThatThrownBy(() -> CheckpointMetadata.verify(checkpoint, directory))
        .hasMessageContaining(".sst");
  }

  @Test
  void checkpoint_cannotBeCreated_leavesTheStoreRunning() {
    assertThatThrownBy(() -> store.store().checkpoint(directory)).hasMessageContaining("exists");

    assertThat(failure).isNotDone();
  }

  @Test
  void currentFileLost_openedTwice_isRejectedAndSstFilesArePreserved() throws IOException {
    store.store().closeWithoutFlush();
    List<Path> tables = sstFiles();
    Files.delete(database().resolve("CURRENT"));

    for (int start = 0; start < 2; start++) { // the first attempt must not leave a new `CURRENT`
      assertThatThrownBy(() -> TestStore.in(database()).close())
          .isInstanceOf(StoreOpenException.class);
    }

    assertThat(sstFiles()).containsExactlyInAnyOrderElementsOf(tables);
  }
}
