package io.kvorum.mvcc;

import static io.kvorum.mvcc.TestStore.bytes;
import static io.kvorum.mvcc.TestStore.single;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.common.FileOperations;
import io.kvorum.mvcc.rocks.StateDb;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.ValueTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Follows values that are stored by reference from their put until their space is reclaimed
/// (spec/mvcc.md §10).
class LargeValueTest {
  private static final int VALUE_BYTES = 64 << 10;
  private static final int KEYS = 20;

  @TempDir private Path directory;
  private TestStore store;

  @BeforeEach
  void open() {
    store = TestStore.in(directory.resolve("db"), TestStore.SMALL.withSpillThresholdBytes(300));
  }

  @AfterEach
  void close() {
    store.store().closeWithoutFlush();
  }

  @Test
  void compressibleValue_overwritten_isStoredOnceAndCompressed() {
    store.put("a", "x".repeat(1 << 20));
    store.put("a", "y".repeat(1 << 20));
    store.store().flush();

    assertThat(RowDump.largeValueCount(store.store())).isEqualTo(2);
    assertThat(store.store().fileBytes()).isLessThan(64 << 10);
    assertThat(store.store().sizeBytes()).isEqualTo(2 * (48 + 1 + (1 << 20)));
  }

  @Test
  void cursor_chunkSize_countsOnlyTheValuesThatItLoads() {
    putAll(1);
    RangeQuery all = RangeQuery.all(KeyRange.all());

    try (ReadTxn txn = store.store().read()) {
      assertThat(txn.cursor(all, 0).next(KEYS, 2 * VALUE_BYTES))
          .extracting(StoredKeyValue::value)
          .containsExactly(value(0, 1), value(1, 1));
      assertThat(txn.cursor(all, 0).nextPreview(KEYS, VALUE_BYTES)).hasSize(KEYS);
      assertThat(txn.cursor(all.withProjection(Projection.KEYS_ONLY), 0).next(KEYS, VALUE_BYTES))
          .hasSize(KEYS);
    }
  }

  @Test
  void openReader_itsValueIsCompactedAndRelocated_stillReadsIt() {
    put(0, 1);
    try (ReadTxn txn = store.store().read()) {
      put(0, 2);
      put(0, 3);
      store.compact(store.store().currentRevision());

      store.defragment();

      assertThat(txn.range(RangeQuery.all(single("key/0")), 0).kvs())
          .extracting(StoredKeyValue::value)
          .containsExactly(value(0, 1));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7, 8})
  void compaction_crashesAfterAnyStep_losesAndLeaksNothing(int steps) {
    putAll(1);
    putAll(2);
    long compacted = store.store().currentRevision() - KEYS / 2;
    store.store().flush();
    List<Consumer<StateDb>> allSteps =
        List.of(
            db -> store.compact(compacted),
            db -> db.engine().flush(),
            db -> db.dropHistoryFilesBelow(compacted),
            db -> ValueTable.purge(db, compacted - 3),
            db -> db.engine().flush(),
            db -> ValueTable.purge(db, compacted),
            db -> db.engine().dropUnreferencedValues(),
            db -> db.engine().compactAll());

    allSteps.subList(0, steps).forEach(step -> step.accept(store.store().database()));
    store.crash();

    long oldest = Math.max(1 + KEYS, store.store().compactedRevision());
    int overwritten = (int) (oldest - 1 - KEYS);
    assertThat(values(oldest))
        .containsExactlyInAnyOrderElementsOf(
            IntStream.range(0, KEYS)
                .mapToObj(key -> value(key, key < overwritten ? 2 : 1))
                .toList());
    assertThat(store.history(oldest).changes()).hasSize(KEYS + 1 - overwritten);
    store.compact(compacted);
    store.compactPhysically();
    // The event at the compacted revision keeps its previous value.
    assertThat(RowDump.largeValueCount(store.store())).isEqualTo(KEYS + KEYS / 2 + 1);
  }

  @Test
  void spilledDelete_neverReplayed_doesNotReleaseLiveValues() {
    putAll(1);
    store.store().newBatch().beginWrite().deleteRange(KeyRange.all());
    store.store().database().engine().flush();
    store.crash();

    store.put("other", "1");
    store.put("other", "2");
    store.compact(store.store().currentRevision());
    store.compactPhysically();

    assertThat(RowDump.largeValueCount(store.store())).isEqualTo(KEYS);
  }

  @Test
  void everythingDeleted_compactedAndDefragmented_freesTheBlobFiles() {
    putAll(1);
    store.write(txn -> txn.deleteRange(KeyRange.all()));
    store.compact(store.store().currentRevision());

    store.defragment();

    assertThat(store.store().fileBytes()).isLessThan(VALUE_BYTES);
    assertThat(store.history(store.store().currentRevision()).changes().getFirst().changes())
        .hasSize(KEYS);
  }

  @Test
  void everythingDeleted_compactedAtThatRevision_freesTheBlobFiles() {
    putAll(1);
    store.write(txn -> txn.deleteRange(KeyRange.all()));
    store.compact(store.store().currentRevision());

    store.compactPhysically();

    assertThat(store.store().fileBytes()).isLessThan(VALUE_BYTES);
    assertThat(store.history(store.store().currentRevision()).changes().getFirst().changes())
        .hasSize(KEYS);
  }

  @Test
  void oneSurvivorPerFile_compacted_isRelocated() {
    int files = 8;
    for (int file = 0; file < files; file++) {
      put(1 + file, 1);
      for (int version = 0; version < 240; version++) {
        put(0, version);
      }
      store.store().flush();
    }
    store.compact(store.store().currentRevision());

    store.compactPhysically();
    awaitBlobCollection();

    assertThat(store.store().fileBytes()).isLessThan(66L << 20);
    assertThat(values(0)).hasSize(1 + files).contains(value(1, 1), value(files, 1));
  }

  @Test
  void manyFlushes_oneValueEach_smallFilesAreMerged() throws IOException {
    for (int key = 0; key < 80; key++) {
      put(key, 1);
      store.store().flush();
    }
    awaitBlobCollection();

    store.restart(); // deletes the obsolete files
    assertThat(FileOperations.list(directory.resolve("db")))
        .filteredOn(file -> file.toString().endsWith(".blob"))
        .hasSizeLessThan(70);
    assertThat(values(0)).hasSize(80).contains(value(0, 1));
  }

  @Test
  void corruptValue_read_failsTheStoreButMetadataReadsDoNotLoadIt() throws IOException {
    corruptBlobFile();
    CompletableFuture<Throwable> failure = new CompletableFuture<>();
    store.store().addFailureListener(failure::complete);
    RangeQuery all = RangeQuery.all(KeyRange.all());

    assertThat(store.range(all.withProjection(Projection.KEYS_ONLY), 0).kvs()).hasSize(KEYS);
    assertThat(store.range(all.withProjection(Projection.METADATA), 0).kvs()).hasSize(KEYS);
    assertThat(failure).isNotDone();
    assertThatThrownBy(() -> store.range(all, 0)).isInstanceOf(StorageException.class);
    assertThat(failure).isDone();
  }

  @Test
  void corruptValue_hashed_isDetected() throws IOException {
    corruptBlobFile();

    assertThatThrownBy(() -> store.hashKv(0)).isInstanceOf(StorageException.class);
  }

  @Test
  void corruptValue_checkpointVerified_isRejected() throws IOException {
    corruptBlobFile();
    Path checkpoint = directory.resolve("checkpoint");
    store.store().checkpoint(checkpoint);

    assertThatThrownBy(() -> CheckpointMetadata.verify(checkpoint, directory))
        .isInstanceOf(StorageException.class);
  }

  private void corruptBlobFile() throws IOException {
    putAll(1);
    store.restart();
    try (Stream<Path> files = Files.list(directory.resolve("db"))) {
      Path blob = files.filter(file -> file.toString().endsWith(".blob")).findAny().orElseThrow();
      byte[] bytes = Files.readAllBytes(blob);
      bytes[bytes.length / 2 + 1000] ^= 1;
      Files.write(blob, bytes);
    }
  }

  /// Each flush waits for the step that the previous one scheduled.
  private void awaitBlobCollection() {
    for (int step = 0; step < 10; step++) {
      store.store().flush();
    }
  }

  private void putAll(int version) {
    for (int key = 0; key < KEYS; key++) {
      put(key, version);
    }
  }

  private void put(int key, int version) {
    store.write(txn -> txn.put(bytes("key/" + key), value(key, version), 0));
  }

  private List<ByteString> values(long revision) {
    return store.range(RangeQuery.all(KeyRange.all()), revision).kvs().stream()
        .map(StoredKeyValue::value)
        .toList();
  }

  /// Returns a unique value that does not compress.
  private static ByteString value(int key, int version) {
    byte[] value = new byte[VALUE_BYTES];
    new SplittableRandom(1000L * key + version).nextBytes(value);
    return ByteString.copyFrom(value);
  }
}
