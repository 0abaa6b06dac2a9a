package io.kvorum.mvcc.rocks;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/// A read-only view of a checkpoint. Its files are never modified or dropped. Not thread-safe.
public final class CheckpointView implements StateView, AutoCloseable {
  private static final long MEMORY_BYTES = 4 << 20;
  private static final int MAX_OPEN_FILES = 16;
  private static final byte[] MIN_KEY = {};

  private final RocksDbConfig config;
  private final RocksDB db;
  private final Map<ColumnFamily, ColumnFamilyHandle> families;
  private final List<ColumnFamilyHandle> handles;
  private final ReadOptions valueOptions = ValueTable.newReadOptions();

  private CheckpointView(RocksDbConfig config, RocksDB db, List<ColumnFamilyHandle> handles) {
    this.config = config;
    this.db = db;
    this.families = StateDb.indexByFamily(handles);
    this.handles = handles;
  }

  /// Opens the checkpoint in `directory` and checks that no SST file is truncated. Throws
  /// [StoreOpenException] on failure.
  ///
  /// @param logDirectory the directory for RocksDB's info log, and for its native library if no
  ///   database has been opened yet
  public static CheckpointView open(Path directory, Path logDirectory) {
    NativeLibrary.load(logDirectory);
    RocksDbConfig config = new RocksDbConfig(new NativeMemory(MEMORY_BYTES));
    config
        .options()
        .setCreateIfMissing(false)
        .setMaxOpenFiles(MAX_OPEN_FILES)
        .setDbLogDir(logDirectory.toString());
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    CheckpointView view;
    try {
      DbDirectory.checkFormat(directory);
      RocksDB db =
          RocksDB.openReadOnly(config.options(), directory.toString(), config.families(), handles);
      view = new CheckpointView(config, db, handles);
    } catch (RocksDBException e) {
      config.close();
      throw DbDirectory.toOpenException(directory, e);
    } catch (RuntimeException e) {
      config.close();
      throw e;
    }
    try {
      view.checkFileSizes();
      return view;
    } catch (IOException e) {
      view.close();
      throw DbDirectory.toUnreadableException(directory, e);
    } catch (StorageException e) {
      view.close();
      throw new StoreOpenException(
          StoreOpenException.Reason.UNREADABLE,
          "cannot use " + directory + ": " + e.getMessage(),
          e);
    }
  }

  /// Checks file sizes up front; RocksDB only does so when it reads a file.
  private void checkFileSizes() throws IOException {
    long actual = 0;
    for (Path file : sstFiles()) {
      actual += Files.size(file);
    }
    long expected = 0;
    try {
      for (ColumnFamilyHandle family : handles) {
        expected += db.getLongProperty(family, "rocksdb.live-sst-files-size");
      }
    } catch (RocksDBException e) {
      throw StorageException.of("read the size of the files", e);
    }
    if (actual != expected) {
      throw StorageException.corruption(
          "the SST files have %d bytes, expected %d", actual, expected);
    }
  }

  /// Lists only the names. RocksDB's metadata would copy two keys of every file onto the heap.
  private List<Path> sstFiles() {
    try {
      return db.getLiveFiles(/* flushMemtable= */ false).files.stream()
          .filter(name -> name.endsWith(".sst"))
          .map(name -> Path.of(db.getName(), name))
          .toList();
    } catch (RocksDBException e) {
      throw StorageException.of("list the files", e);
    }
  }

  /// Reads every block of every SST file, and every large value. Throws [StorageException] on a
  /// checksum mismatch.
  public void verifyChecksums() {
    try {
      db.verifyChecksum();
    } catch (RocksDBException e) {
      throw StorageException.of("verify", e);
    }
    verifyBlobs(() -> {});
  }

  /// Like [#verifyChecksums], but reads SST files with direct I/O where the file system supports
  /// it, so that the page cache cannot hide damage.
  ///
  /// @param throttle called before each SST file and large value
  public void verifyChecksumsOnDisk(Runnable throttle) {
    try (Options direct = new Options().setUseDirectReads(true);
        Options buffered = new Options()) {
      for (Path file : sstFiles()) {
        throttle.run();
        String path = file.toString();
        try {
          verifySstFile(path, direct);
        } catch (StorageException e) {
          if (e.kind() == StorageException.Kind.CORRUPTION) {
            throw e;
          }
          verifySstFile(path, buffered);
        }
      }
    }
    verifyBlobs(throttle);
  }

  private static void verifySstFile(String path, Options options) {
    try (SstFileReader reader = new SstFileReader(options)) {
      reader.open(path);
      reader.verifyChecksum();
    } catch (RocksDBException e) {
      throw StorageException.of("verify", e);
    }
  }

  /// RocksDB verifies blobs only when it reads them, which an iterator does on every step.
  private void verifyBlobs(Runnable throttle) {
    try (RowCursor values = scan(ColumnFamily.VALUE, MIN_KEY, null)) {
      for (; values.isValid(); values.next()) {
        throttle.run();
      }
    }
  }

  /// Returns the replicated metadata, keyed by owner name.
  public SortedMap<String, byte[]> metadata() {
    SortedMap<String, byte[]> metadata = new TreeMap<>();
    try (RowCursor rows = scan(ColumnFamily.META, MIN_KEY, null)) {
      for (; rows.isValid(); rows.next()) {
        metadata.put(KeyLayout.metaName(rows.key()), rows.value());
      }
    }
    metadata.remove(KeyLayout.STATE_KEY);
    return metadata;
  }

  @Override
  public byte @Nullable [] get(ColumnFamily columnFamily, byte[] key) {
    try {
      ColumnFamilyHandle family = requireNonNull(families.get(columnFamily));
      return columnFamily == ColumnFamily.VALUE
          ? db.get(family, valueOptions, key)
          : db.get(family, key);
    } catch (RocksDBException e) {
      throw StorageException.of("read", e);
    }
  }

  @Override
  public RowCursor scan(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end) {
    ReadOptions options = new ReadOptions().setFillCache(false);
    return DbCursor.open(
        db,
        requireNonNull(families.get(columnFamily)),
        from,
        end,
        options,
        UnaryOperator.identity());
  }

  @Override
  public void close() {
    valueOptions.close();
    handles.forEach(ColumnFamilyHandle::close);
    db.close();
    config.close();
  }
}
