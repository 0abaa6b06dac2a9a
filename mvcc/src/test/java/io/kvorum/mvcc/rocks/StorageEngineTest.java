package io.kvorum.mvcc.rocks;

import static io.kvorum.mvcc.rocks.ColumnFamily.HISTORY;
import static io.kvorum.mvcc.rocks.ColumnFamily.LATEST;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/// The contract of a [StorageEngine], which the simulator's engine has to keep as RocksDB does.
@ParameterizedClass
@EnumSource(StorageEngineTest.Kind.class)
class StorageEngineTest {
  private static final byte[] MIN_KEY = {};

  private final Kind kind;
  @TempDir private Path directory;
  private StorageEngine engine;

  enum Kind {
    ROCKSDB,
    MEMORY
  }

  StorageEngineTest(Kind kind) {
    this.kind = kind;
  }

  @BeforeEach
  void open() {
    Path db = directory.resolve("db");
    engine =
        switch (kind) {
          case ROCKSDB ->
              RocksEngine.open(db, new StateDbOptions(64 << 20, directory), new FailureLatch());
          case MEMORY -> MemoryEngine.open(db, new FailureLatch(), MemoryEngine.Hooks.NONE);
        };
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private void crash() {
    close();
    open();
  }

  @Test
  void randomBatches_flushedAndCrashed_matchASortedMap() {
    Random random = new Random(54);
    TreeMap<String, String> expected = new TreeMap<>();
    TreeMap<String, String> flushed = new TreeMap<>();
    for (int step = 0; step < 400; step++) {
      writeRandomBatch(random, expected);
      if (random.nextInt(12) == 0) {
        engine.flush();
        flushed = new TreeMap<>(expected);
      } else if (random.nextInt(60) == 0) {
        crash();
        expected = new TreeMap<>(flushed);
      }

      String from = randomKey(random);
      String end = from + "~";
      assertThat(rows(engine.scan(LATEST, MIN_KEY, null))).isEqualTo(rows(expected));
      assertThat(rows(engine.scan(LATEST, bytes(from), bytes(end))))
          .isEqualTo(rows(new TreeMap<>(expected.subMap(from, end))));
      assertThat(engine.get(LATEST, bytes(from)))
          .isEqualTo(expected.containsKey(from) ? bytes(expected.getOrDefault(from, "")) : null);
    }
  }

  private void writeRandomBatch(Random random, NavigableMap<String, String> expected) {
    try (StorageEngine.Batch batch = engine.newBatch()) {
      for (int change = random.nextInt(6); change > 0; change--) {
        String key = randomKey(random);
        int choice = random.nextInt(10);
        if (choice == 0) {
          batch.deleteRange(LATEST, bytes(key), bytes(key + "5"));
          expected.subMap(key, key + "5").clear();
        } else if (choice < 3) {
          batch.delete(LATEST, bytes(key));
          expected.remove(key);
        } else {
          String value = "v" + random.nextInt();
          batch.put(LATEST, bytes(key), bytes(value));
          expected.put(key, value);
        }
      }
      engine.write(batch);
    }
  }

  private static String randomKey(Random random) {
    return Integer.toString(random.nextInt(150));
  }

  @Test
  void flushOfOneFamily_crash_keepsTheOthersToo() {
    put(LATEST, "a");
    put(HISTORY, "b");
    engine.flush();
    put(HISTORY, "c");

    crash();

    assertThat(rows(engine.scan(LATEST, MIN_KEY, null))).containsExactly("a=a");
    assertThat(rows(engine.scan(HISTORY, MIN_KEY, null))).containsExactly("b=b");
  }

  @Test
  void snapshot_laterWritesAndACompaction_areInvisible() {
    put(LATEST, "a");
    try (StorageEngine.Snapshot snapshot = engine.newSnapshot();
        StorageEngine.Batch batch = engine.newBatch()) {
      batch.delete(LATEST, bytes("a"));
      batch.put(LATEST, bytes("b"), bytes("b"));
      engine.write(batch);
      engine.compactAll();

      assertThat(rows(snapshot.scan(LATEST, MIN_KEY, null))).containsExactly("a=a");
      assertThat(snapshot.get(LATEST, bytes("b"), ReadLimit.Tier.DISK)).isNull();
      assertThat(snapshot.getAll(LATEST, List.of(bytes("b"), bytes("a"))))
          .containsExactly(null, bytes("a"));
    }
  }

  @Test
  void cursor_movedBackward_passesItsFirstKeyButNotItsEnd() {
    List.of("a", "b", "c", "d").forEach(key -> put(LATEST, key));

    try (DbCursor cursor = engine.scan(LATEST, bytes("c"), bytes("d"))) {
      cursor.seekToLast();
      assertThat(cursor.key()).isEqualTo(bytes("c"));
      cursor.previous();
      assertThat(cursor.key()).isEqualTo(bytes("b"));
      cursor.seek(bytes("d"));
      assertThat(cursor.isValid()).isFalse();
    }
    assertThat(rows(engine.seekToLast(LATEST, bytes("a"), bytes("c")))).containsExactly("b=b");
    assertThat(rows(engine.seekToLast(LATEST, bytes("bb"), bytes("c")))).isEmpty();
  }

  @Test
  void droppedFiles_vanishFromSnapshotsAndAfterACrash_butNotFromOpenCursors() {
    put(HISTORY, "a");
    engine.compactAll();
    put(HISTORY, "x");
    try (StorageEngine.Snapshot snapshot = engine.newSnapshot()) {
      DbCursor before = snapshot.scan(HISTORY, MIN_KEY, null);

      engine.dropFiles(HISTORY, bytes("a"), bytes("z"));

      assertThat(rows(before)).containsExactly("a=a", "x=x");
      assertThat(rows(snapshot.scan(HISTORY, MIN_KEY, null))).containsExactly("x=x");
    }
    crash();
    assertThat(rows(engine.scan(HISTORY, MIN_KEY, null))).isEmpty();
  }

  @Test
  void checkpoint_laterWrites_hasOnlyTheEarlierOnes() {
    Path copy = directory.resolve("copy");
    put(LATEST, "a");
    engine.checkpoint(copy);
    put(LATEST, "b");

    try (CheckpointView view =
        kind == Kind.MEMORY
            ? MemoryEngine.openCheckpoint(copy)
            : CheckpointView.open(copy, directory)) {
      view.verifyChecksums();
      assertThat(rows(view.scan(LATEST, MIN_KEY, null))).containsExactly("a=a");
    }
    try (StorageEngine sibling = engine.openSibling(copy)) {
      assertThat(rows(sibling.scan(LATEST, MIN_KEY, null))).containsExactly("a=a");
    }
  }

  @Test
  void directoryWithoutADatabase_openedAsASibling_isRejected() {
    assertThatThrownBy(() -> engine.openSibling(directory)).isInstanceOf(StoreOpenException.class);
  }

  private void put(ColumnFamily columnFamily, String key) {
    try (StorageEngine.Batch batch = engine.newBatch()) {
      batch.put(columnFamily, bytes(key), bytes(key));
      engine.write(batch);
    }
  }

  private static List<String> rows(RowCursor cursor) {
    try (cursor) {
      List<String> rows = new ArrayList<>();
      for (; cursor.isValid(); cursor.next()) {
        rows.add(new String(cursor.key(), UTF_8) + "=" + new String(cursor.value(), UTF_8));
      }
      return rows;
    }
  }

  private static List<String> rows(NavigableMap<String, String> rows) {
    return rows.entrySet().stream().map(Object::toString).toList();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
