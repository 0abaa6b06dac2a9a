package io.kvorum.mvcc;

import static io.kvorum.mvcc.TestStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoreOpenException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests installing a checkpoint into a lagging store, including during concurrent reads.
class CheckpointInstallTest {
  @TempDir private Path directory;
  private TestStore ahead;
  private TestStore behind;
  private int checkpoints;

  @BeforeEach
  void open() {
    ahead = TestStore.in(directory.resolve("ahead"));
    behind = TestStore.in(directory.resolve("behind"));
    for (TestStore store : List.of(ahead, behind)) {
      store.put("a", "1");
      store.put("b", "1");
    }
  }

  @AfterEach
  void close() {
    ahead.close();
    behind.close();
  }

  private Path checkpoint() {
    Path checkpointDir = directory.resolve("checkpoint-" + checkpoints++);
    ahead.store().checkpoint(checkpointDir);
    return checkpointDir;
  }

  private CompletableFuture<Void> install() {
    return behind.store().install(checkpoint());
  }

  @Test
  void laggingStore_checkpointInstalled_hasSourceStateAndAcceptsWrites() {
    ahead.put("a", "2", 7);
    ahead.delete("b");
    ahead.apply(batch -> batch.putLease(new LeaseRecord(7, 60, 0, 3)));
    ahead.apply(batch -> batch.putMeta("fact", bytes("x")));
    install().join();

    for (TestStore store : List.of(ahead, behind)) {
      store.put("c", "3");
    }

    assertThat(behind.store().appliedIndex()).isEqualTo(ahead.store().appliedIndex());
    assertThat(behind.store().leases()).isEqualTo(ahead.store().leases()).hasSize(1);
    assertThat(behind.store().meta("fact")).contains(bytes("x"));
    assertThat(behind.keyValues(0)).containsExactly("a=2", "c=3");
    assertThat(behind.history(2)).isEqualTo(ahead.history(2));
    assertThat(behind.hashKv(0)).isEqualTo(ahead.hashKv(0));
    assertThat(behind.store().sizeBytes()).isEqualTo(ahead.store().sizeBytes());
  }

  @Test
  void readerOpen_checkpointInstalled_readsTheOldStateAndKeepsItOpen() {
    ReadTxn old = behind.store().read();
    ahead.put("a", "2");
    long oldBytes = behind.store().sizeBytes();
    CompletableFuture<Void> closed = install();

    List<StoredKeyValue> before = old.range(RangeQuery.all(KeyRange.all()), 0).kvs();

    assertThat(before).extracting(StoredKeyValue::value).containsExactly(bytes("1"), bytes("1"));
    assertThat(closed).isNotDone();
    assertThat(behind.store().replacedBytes()).isEqualTo(ahead.store().replacedBytes() + oldBytes);
    assertThat(behind.keyValues(0)).containsExactly("a=2", "b=1");
    old.close();
    closed.join();
    TestStore.in(directory.resolve("behind")).close(); // the lock has been released
  }

  @Test
  void openCursor_checkpointInstalled_continuesAtItsRevision() {
    RangeCursor cursor;
    try (ReadTxn txn = behind.store().read()) {
      cursor = txn.cursor(RangeQuery.all(KeyRange.all()), 0);
    }
    ahead.put("b", "2");
    install().join();

    List<StoredKeyValue> read = cursor.next(10, Long.MAX_VALUE);

    assertThat(read).extracting(StoredKeyValue::value).containsExactly(bytes("1"), bytes("1"));
  }

  @Test
  void readAtAnOldRevision_checkpointIsCompacted_isRejected() {
    ahead.put("a", "2");
    ahead.compact(4);
    ReadTxn old = behind.store().read();
    var _ = install();

    assertThatThrownBy(() -> old.range(RangeQuery.all(KeyRange.all()), 2))
        .isInstanceOf(RevisionOutOfRangeException.class);
    assertThat(old.range(RangeQuery.all(KeyRange.all()), 0).kvs()).hasSize(2);
    old.close();
  }

  @Test
  void checkpointInstalled_flushedLater_reportsTheDurableIndex() {
    List<Long> durable = new CopyOnWriteArrayList<>();
    ahead.put("a", "2");
    behind.store().addDurableIndexListener(durable::add);
    install().join();

    behind.store().flush();

    assertThat(behind.store().durableIndex()).isEqualTo(3);
    assertThat(durable).isNotEmpty().allMatch(index -> index == 3);
  }

  @Test
  void olderCheckpoint_installed_isRejectedAndStateIsUnchanged() {
    behind.put("a", "2");

    assertThatThrownBy(this::install).hasMessageContaining("the state regressed");

    assertThat(behind.keyValues(0)).containsExactly("a=2", "b=1");
    behind.put("a", "3");
    assertThat(behind.keyValues(0)).containsExactly("a=3", "b=1");
  }

  @Test
  void directoryWithoutDatabase_installed_isRejectedAndStateIsUnchanged() {
    assertThatThrownBy(() -> behind.store().install(directory.resolve("nothing")))
        .isInstanceOf(StoreOpenException.class);

    behind.put("a", "2");
    assertThat(behind.keyValues(0)).containsExactly("a=2", "b=1");
  }

  @Test
  void checkpoint_inspected_reportsItsStateAndIsNotChanged() throws IOException {
    ahead.apply(batch -> batch.putMeta("fact", bytes("x")));
    Path checkpointDir = checkpoint();
    Map<String, Long> files = fileSizes(checkpointDir);
    ahead.put("a", "2"); // after it was taken

    CheckpointMetadata metadata = CheckpointMetadata.inspect(checkpointDir, directory);

    assertThat(metadata.appliedIndex()).isEqualTo(3);
    assertThat(metadata.appliedTerm()).isEqualTo(3);
    assertThat(metadata.currentRevision()).isEqualTo(3);
    assertThat(metadata.find("fact")).contains(bytes("x"));
    assertThat(metadata.find("other")).isEmpty();
    assertThat(fileSizes(checkpointDir)).isEqualTo(files);
  }

  @Test
  void checkpointWithAFileTruncatedOrMissing_inspected_isRejected() throws IOException {
    Path missing = checkpoint(); // a later one can have other files, after a compaction
    for (String name : fileSizes(missing).keySet()) {
      if (!name.endsWith(".sst") && !name.startsWith("MANIFEST") && !name.equals("CURRENT")) {
        continue; // optional file
      }
      Path removed = Files.move(missing.resolve(name), directory.resolve("removed"));
      assertThatThrownBy(() -> CheckpointMetadata.inspect(missing, directory))
          .as("without %s", name)
          .isInstanceOfAny(StoreOpenException.class, StorageException.class);
      Files.move(removed, missing.resolve(name));
    }
    assertThat(CheckpointMetadata.inspect(missing, directory)).isNotNull();
    Path truncated = checkpoint();
    String table =
        fileSizes(truncated).keySet().stream().filter(it -> it.endsWith(".sst")).findAny().get();
    byte[] original = Files.readAllBytes(truncated.resolve(table));
    Files.delete(truncated.resolve(table)); // a hard link shared with the live store
    Files.write(truncated.resolve(table), Arrays.copyOf(original, original.length - 1));
    assertThatThrownBy(() -> CheckpointMetadata.inspect(truncated, directory))
        .isInstanceOf(StoreOpenException.class)
        .matches(e -> StorageException.kindOf(e) == StorageException.Kind.CORRUPTION);
  }

  private static Map<String, Long> fileSizes(Path checkpointDir) throws IOException {
    Map<String, Long> sizes = new TreeMap<>();
    try (Stream<Path> files = Files.list(checkpointDir)) {
      for (Path file : files.toList()) {
        sizes.put(file.getFileName().toString(), Files.size(file));
      }
    }
    return sizes;
  }

  /// Every command writes the same value to both keys, so a reader that mixed two states would see
  /// different values.
  @Test
  void readersAndBackgroundWork_repeatedInstalls_seeOnlyConsistentStates() throws Exception {
    AtomicBoolean done = new AtomicBoolean();
    List<Future<Long>> readers = new ArrayList<>();
    try (var threads = Executors.newFixedThreadPool(3)) {
      for (int i = 0; i < 3; i++) {
        readers.add(threads.submit(() -> readUntil(done)));
      }
      for (int round = 2; round < 40; round++) {
        String value = Integer.toString(round);
        changeBoth(ahead, value);
        var _ = behind.store().install(checkpoint());
        assertThat(behind.keyValues(0)).containsExactly("a=" + value, "b=" + value);
        if (round % 5 == 0) {
          behind.defragment();
        }
        if (round % 7 == 0) {
          ahead.compact(ahead.store().currentRevision() - 3);
          ahead.compactPhysically();
        }
      }
      done.set(true);
      for (Future<Long> reader : readers) {
        assertThat(reader.get()).isPositive();
      }
    }
  }

  private static void changeBoth(TestStore store, String value) {
    store.write(txn -> {
      txn.put(bytes("a"), bytes(value), 0);
      txn.put(bytes("b"), bytes(value), 0);
    });
  }

  private long readUntil(AtomicBoolean done) {
    long reads = 0;
    while (!done.get()) {
      try (ReadTxn txn = behind.store().read()) {
        List<ByteString> values =
            txn.range(RangeQuery.all(KeyRange.all()), 0).kvs().stream()
                .map(StoredKeyValue::value)
                .toList();
        assertThat(values).hasSize(2);
        assertThat(values.getFirst()).isEqualTo(values.getLast());
        try {
          var _ = txn.history(RangeSet.ALL, txn.currentRevision(), 10, 1000);
          var _ = txn.hashKv(0);
        } catch (RevisionOutOfRangeException _) {
          // the installed state was compacted
        }
      }
      reads++;
    }
    return reads;
  }
}
