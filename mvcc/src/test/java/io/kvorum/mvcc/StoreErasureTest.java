package io.kvorum.mvcc;

import static io.kvorum.mvcc.TestStore.bytes;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.common.FileOperations;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.ReadLimit;
import io.kvorum.mvcc.rocks.RowCursor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the erasure of purged history from the database's files (mvcc-U5).
class StoreErasureTest {
  private static final String SECRET = "Zq8#kLw2!vB7xN4$";

  @TempDir private Path directory;
  private TestStore store;

  @BeforeEach
  void open() {
    store = TestStore.in(directory.resolve("db"), TestStore.SMALL.withUndoWindow());
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void historicalRanges_abortedAtEveryRow_pinNoFile() throws IOException {
    List.of("a", "b", "c").forEach(key -> store.put(key, SECRET));
    List.of("a", "b").forEach(store::delete);
    store.restart();
    int aborted = 0;
    for (ReadLimit.Tier tier : ReadLimit.Tier.values()) {
      for (int rows = 0; rows < 10; rows++) {
        try (ReadTxn txn = store.store().read()) {
          txn.setLimit(new ReadLimit(tier, rows, Long.MAX_VALUE, 100));
          assertThat(txn.range(RangeQuery.all(KeyRange.all()), 4).count()).isEqualTo(3);
        } catch (ReadLimit.ExceededException e) {
          aborted++;
        }
      }
    }
    assertThat(aborted).isGreaterThan(10);
    store.delete("c");

    finish(purge());
  }

  @Test
  void readFromBeforeThePurge_open_isReportedUntilItEnds() throws IOException {
    store.put("a", SECRET);
    StoreErasure erasure;
    try (ReadTxn txn = store.store().read()) {
      store.delete("a");

      erasure = purge();

      assertThat(erasure.hasEarlierReads()).isTrue();
      assertThat(txn.count(KeyRange.all(), 0)).isEqualTo(1);
    }
    finish(erasure);
  }

  @Test
  void cursorOnTheOldFiles_open_isReportedUntilItIsClosed() throws IOException {
    store.put("a", SECRET);
    store.store().flush();
    store.delete("a");
    StoreErasure erasure = purge();

    try (RowCursor rows =
        store.store().database().engine().scan(ColumnFamily.LATEST, new byte[0], null)) {
      erasure.replaceFiles();

      assertThat(rows.isValid()).isFalse();
      assertThat(erasure.remainingFiles()).containsAll(filesWithSecret(".sst")).isNotEmpty();
    }
    awaitErased(erasure);
  }

  /// The key is the first of a file, which the manifest records, and the boundary of a block.
  @Test
  void secretKey_erased_isInNoFile() throws IOException {
    store.write(txn -> {
      IntStream.range(0, 512).forEach(i -> txn.put(bytes("a" + i), bytes(""), 0));
      txn.put(bytes("b" + SECRET), bytes(""), 0);
      IntStream.range(0, 600).forEach(i -> txn.put(bytes("c" + i), bytes(""), 0));
    });
    store.delete("b" + SECRET);
    store.put("d", "the delete's event names the key");
    store.store().flush();
    assertThat(filesWithSecret("MANIFEST")).isNotEmpty();

    finish(purge());

    store.crash();
    try (ReadTxn txn = store.store().read()) {
      assertThat(txn.count(TestStore.range("a", "c"), 0)).isEqualTo(512);
      assertThat(txn.count(TestStore.range("b", "e"), 0)).isEqualTo(601);
    }
  }

  @Test
  void snapshotInstalled_duringAnErasure_cancelsIt() {
    store.put("a", SECRET);
    store.delete("a");
    StoreErasure erasure = purge();
    store.store().checkpoint(directory.resolve("snapshot"));

    store.store().install(directory.resolve("snapshot")).join();

    assertThatThrownBy(erasure::remainingFiles).isInstanceOf(CancellationException.class);
  }

  private StoreErasure purge() {
    long revision = store.store().currentRevision();
    store.compact(revision);
    store.apply(batch -> batch.purge(revision));
    CompletableFuture<StoreErasure> erasure =
        CompletableFuture.supplyAsync(store.store()::beginErasure);
    store.commitUntil(erasure);
    return erasure.join();
  }

  private void finish(StoreErasure erasure) throws IOException {
    assertThat(erasure.hasEarlierReads()).isFalse();
    erasure.replaceFiles();
    awaitErased(erasure);
  }

  private void awaitErased(StoreErasure erasure) throws IOException {
    await().untilAsserted(() -> assertThat(erasure.remainingFiles()).isEmpty());
    assertThat(filesWithSecret("")).isEmpty();
  }

  private List<String> filesWithSecret(String namePart) throws IOException {
    List<String> names = new ArrayList<>();
    for (Path file : FileOperations.list(directory.resolve("db"))) {
      String name = String.valueOf(file.getFileName());
      try {
        if (name.contains(namePart)
            && !Files.isDirectory(file)
            && Files.readString(file, ISO_8859_1).contains(SECRET)) {
          names.add(name);
        }
      } catch (NoSuchFileException e) {
        // Obsolete files are deleted in the background.
      }
    }
    return names;
  }
}
