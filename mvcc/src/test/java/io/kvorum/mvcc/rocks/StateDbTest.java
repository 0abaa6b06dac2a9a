package io.kvorum.mvcc.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.common.FileOperations;
import io.kvorum.mvcc.rocks.StoreOpenException.Reason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

class StateDbTest {
  @TempDir private Path temporary;

  @Test
  void directoryAlreadyOpen_opened_isLocked() {
    try (StateDb first = open("db")) {
      assertUnusable("db", Reason.LOCKED);
      assertThat(first.engine().fileBytes()).isNotNegative();
    }
  }

  /// A table file ends with its format version, and then the eight bytes of a magic number.
  @Test
  void everyColumnFamily_flushed_hasTheTableFormatOfTheReleasedBuilds() throws IOException {
    try (StateDb db = open("db");
        StorageEngine.Batch batch = db.engine().newBatch()) {
      for (ColumnFamily family : ColumnFamily.values()) {
        batch.put(family, new byte[] {1}, new byte[] {2});
      }
      db.write(batch);
      db.engine().flush();
    }

    List<Integer> versions = new ArrayList<>();
    for (Path file : FileOperations.list(temporary.resolve("db"))) {
      if (file.toString().endsWith(".sst")) {
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.LITTLE_ENDIAN);
        versions.add(bytes.getInt(bytes.limit() - Long.BYTES - Integer.BYTES));
      }
    }
    assertThat(versions).hasSize(ColumnFamily.values().length).containsOnly(7);
  }

  @Test
  void openDatabase_listed_hasNoLinks() throws IOException {
    try (StateDb _ = open("db")) {
      assertThat(FileOperations.list(temporary.resolve("db"))).noneMatch(Files::isSymbolicLink);
    }
  }

  @Test
  void anotherDatabaseTakesItsPlace_backgroundFlush_failsWithoutTouchingIt() throws Exception {
    Path path = temporary.resolve("db");
    open("db").close();
    List<Path> files = FileOperations.list(path);
    Path real = Files.move(path, temporary.resolve("real"));

    try (StateDb db = open("db");
        StorageEngine.Batch batch = db.engine().newBatch()) {
      Files.move(path, temporary.resolve("wrong"));
      Files.move(real, path);
      batch.put(ColumnFamily.LATEST, new byte[1], new byte[1 << 20]);

      assertThatThrownBy(() -> IntStream.range(0, 300).forEach(i -> db.write(batch)))
          .isInstanceOf(StorageException.class);
    }

    assertThat(FileOperations.list(path)).isEqualTo(files);
  }

  @Test
  void manyFilesWithLongKeysReplaced_checkpoint_hasABoundedManifest() throws IOException {
    byte[] key = new byte[256 << 10];
    Path checkpoint = temporary.resolve("checkpoint");
    try (StateDb db = open("db");
        StorageEngine.Batch batch = db.engine().newBatch()) {
      batch.put(ColumnFamily.LATEST, key, new byte[] {1});
      for (int i = 0; i < 16; i++) {
        db.write(batch);
        db.engine().compactAll();
      }

      db.checkpoint(checkpoint);
    }

    Path manifest = checkpoint.resolve(Files.readString(checkpoint.resolve("CURRENT")).strip());
    assertThat(Files.size(manifest)).isLessThan(2 * RocksDbConfig.MANIFEST_ROLLOVER_BYTES);
    try (StateDb copy = open("checkpoint")) {
      assertThat(copy.engine().get(ColumnFamily.LATEST, key)).containsExactly(1);
    }
  }

  @Test
  void newerStateFormat_opened_isRejectedAndUntouched() throws RocksDBException {
    byte[] newer = StateRecord.EMPTY.encode();
    newer[0] = StateRecord.FORMAT_VERSION + 1;
    writeState(newer);

    assertUnusable("db", Reason.UNSUPPORTED_FORMAT);
    assertUnusable("db", Reason.UNSUPPORTED_FORMAT);
  }

  @Test
  void olderFormatWithFewerColumnFamilies_opened_isRejectedAndUntouched() throws Exception {
    try (StateDb db = open("other");
        DBOptions options =
            new DBOptions().setCreateIfMissing(true).setCreateMissingColumnFamilies(true);
        ColumnFamilyOptions familyOptions = new ColumnFamilyOptions()) {
      List<ColumnFamilyDescriptor> families =
          Stream.of("default", "meta")
              .map(name -> new ColumnFamilyDescriptor(KeyLayout.metaKey(name), familyOptions))
              .toList();
      List<ColumnFamilyHandle> handles = new ArrayList<>();
      Path older = temporary.resolve("db");
      try (RocksDB rocks = RocksDB.open(options, older.toString(), families, handles)) {
        rocks.put(handles.getLast(), KeyLayout.stateKey(), new byte[] {1});
      }
      Map<Path, ByteString> before = contents(older);

      assertUnusable("db", Reason.UNSUPPORTED_FORMAT);
      assertThatThrownBy(() -> db.openSibling(older)).hasMessageContaining("has format 1");
      assertThatThrownBy(() -> CheckpointView.open(older, temporary))
          .hasMessageContaining("has format 1");

      assertThat(contents(older)).isEqualTo(before);
    }
  }

  private static Map<Path, ByteString> contents(Path directory) throws IOException {
    Map<Path, ByteString> contents = new TreeMap<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        contents.put(file, ByteString.copyFrom(Files.readAllBytes(file)));
      }
    }
    return contents;
  }

  @Test
  void stateTruncated_opened_isUnreadable() throws RocksDBException {
    writeState(new byte[] {StateRecord.FORMAT_VERSION, 0, 0});

    assertUnusable("db", Reason.UNREADABLE);
  }

  @Test
  void unknownColumnFamily_opened_isReportedAsNewerFormat() throws RocksDBException {
    open("db").close();
    try (DBOptions options = new DBOptions().setCreateMissingColumnFamilies(true);
        ColumnFamilyOptions familyOptions = new ColumnFamilyOptions()) {
      List<ColumnFamilyDescriptor> families =
          Stream.of(
                  "default", "meta", "latest", "deleted", "retired", "history", "value", "lease",
                  "count", "auth", "staging", "x")
              .map(name -> new ColumnFamilyDescriptor(KeyLayout.metaKey(name), familyOptions))
              .toList();
      RocksDB.open(options, temporary.resolve("db").toString(), families, new ArrayList<>())
          .close();
    }

    assertUnusable("db", Reason.UNSUPPORTED_FORMAT);
  }

  @Test
  void corruptFiles_opened_areUnreadable() throws IOException {
    open("db").close();
    Files.writeString(temporary.resolve("db/CURRENT"), "MANIFEST-999999\n");

    assertUnusable("db", Reason.UNREADABLE);
  }

  @Test
  void fileInsteadOfADirectory_opened_isUnreadable() throws IOException {
    Files.writeString(temporary.resolve("db"), "not a directory");

    assertUnusable("db", Reason.UNREADABLE);
  }

  @Test
  void nativeLibrary_loaded_leavesNoTempFiles() throws IOException {
    open("db").close();

    try (Stream<Path> left = Files.list(temporary.resolve("native"))) {
      assertThat(left).isEmpty();
    }
  }

  @Test
  void databaseClosed_whileAPinnedViewIsOpen_waitsForIt() {
    StateDb db = open("db");
    SnapshotView view = db.newSnapshotView();
    CompletableFuture<Void> closed = CompletableFuture.runAsync(db::close);

    assertThat(view.get(ColumnFamily.META, KeyLayout.stateKey())).isNull();
    assertThat(closed).isNotDone();
    view.close();
    closed.join();

    assertThatThrownBy(db::retain).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void largeBloomFilter_read_staysInTheBlockCache() throws RocksDBException {
    int keys = 1_000_000;
    try (StateDb db = open("db");
        StorageEngine.Batch batch = db.engine().newBatch()) {
      for (int i = 0; i < keys; i++) {
        batch.put(ColumnFamily.LATEST, ByteBuffer.allocate(4).putInt(i).array(), new byte[0]);
      }
      db.write(batch);
      db.engine().compactAll();
    }

    try (StateDb db = open("db")) {
      assertThat(db.engine().get(ColumnFamily.LATEST, new byte[4])).isEmpty();

      long pinnedBytes =
          ((RocksEngine) db.engine())
              .property(ColumnFamily.LATEST, "rocksdb.block-cache-pinned-usage");
      assertThat(((RocksEngine) db.engine()).cachedBytes() - pinnedBytes)
          .as("at least a byte per key")
          .isGreaterThan(keys);
    }
  }

  @Test
  void checkpoint_opened_hasTheStateAtItsCreation() {
    try (StateDb db = open("db");
        StateBatch batch = new StateBatch(db)) {
      batch.put(ColumnFamily.LATEST, new byte[] {'a'}, new byte[] {1});
      batch.write(StateRecord.EMPTY);
      db.checkpoint(temporary.resolve("copy"));
      batch.put(ColumnFamily.LATEST, new byte[] {'a'}, new byte[] {2});
      batch.write(StateRecord.EMPTY);
    }

    try (StateDb copy = open("copy")) {
      assertThat(copy.engine().get(ColumnFamily.LATEST, new byte[] {'a'})).containsExactly(1);
    }
  }

  /// RocksDB rate-limits file deletion, so a process can exit with deletions pending.
  @Test
  void filesPendingDeletion_databaseOpened_areDeleted() throws Exception {
    open("db").close();
    Path waiting = temporary.resolve("db/000042.sst.trash");
    Files.write(waiting, new byte[1 << 20]);

    try (StateDb db = open("db")) {
      long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
      while (Files.exists(waiting)) {
        assertThat(System.nanoTime()).isLessThan(deadlineNanos);
        Thread.onSpinWait();
      }
      assertThat(db.engine().fileBytes()).isZero();
    }
  }

  @Test
  void allRows_scannedOnce_areNotCached() {
    try (StateDb db = open("db");
        StateBatch batch = new StateBatch(db)) {
      for (int key = 0; key < 64; key++) {
        batch.put(ColumnFamily.LATEST, new byte[] {(byte) key}, new byte[64 << 10]);
      }
      batch.write(StateRecord.EMPTY);
      db.engine().flush();
    }

    try (StateDb db = open("db");
        SnapshotView view = db.newSnapshotView()) {
      assertThat(rowCount(view.withoutCacheFill())).isEqualTo(64);
      long once = ((RocksEngine) db.engine()).cachedBytes();
      assertThat(rowCount(view)).isEqualTo(64);
      long kept = ((RocksEngine) db.engine()).cachedBytes();

      assertThat(kept - once).isGreaterThan(63L * (64 << 10));
    }
  }

  @Test
  void cachedBlocks_fileReplacedByCompaction_areEvicted() throws InterruptedException {
    try (StateDb db = open("db");
        StateBatch batch = new StateBatch(db)) {
      for (int key = 0; key < 64; key++) {
        batch.put(ColumnFamily.LATEST, new byte[] {(byte) key}, new byte[64 << 10]);
      }
      batch.write(StateRecord.EMPTY);
      db.engine().flush();
      try (SnapshotView view = db.newSnapshotView()) {
        assertThat(rowCount(view)).isEqualTo(64);
      }
      long cached = ((RocksEngine) db.engine()).cachedBytes();
      batch.put(ColumnFamily.LATEST, new byte[] {17}, new byte[1]);
      batch.write(StateRecord.EMPTY);
      db.engine().flush();

      db.engine().compactAll();

      long limit = cached - 60L * (64 << 10);
      for (int i = 0; i < 3000 && ((RocksEngine) db.engine()).cachedBytes() >= limit; i++) {
        Thread.sleep(10); // RocksDB deletes the file in the background
      }
      assertThat(((RocksEngine) db.engine()).cachedBytes()).isLessThan(limit);
    }
  }

  private static int rowCount(StateView view) {
    int count = 0;
    try (RowCursor rows = view.scan(ColumnFamily.LATEST, new byte[0], null)) {
      while (rows.isValid()) {
        count++;
        rows.next();
      }
    }
    return count;
  }

  private void writeState(byte[] state) throws RocksDBException {
    try (StateDb db = open("db");
        StorageEngine.Batch batch = db.engine().newBatch()) {
      batch.put(ColumnFamily.META, KeyLayout.stateKey(), state);
      db.write(batch);
      db.engine().flush();
    }
  }

  private StateDb open(String name) {
    return StateDb.open(
        temporary.resolve(name), new StateDbOptions(64 << 20, temporary.resolve("native")));
  }

  private void assertUnusable(String name, Reason reason) {
    assertThatThrownBy(() -> open(name))
        .isInstanceOf(StoreOpenException.class)
        .satisfies(e -> assertThat(((StoreOpenException) e).reason()).isEqualTo(reason));
  }
}
