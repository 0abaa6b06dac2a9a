package io.kvorum.mvcc.rocks;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/// A checkpoint that RocksDB has opened read-only.
final class RocksCheckpoint implements CheckpointView {
  private static final long MEMORY_BYTES = 4 << 20;
  private static final int MAX_OPEN_FILES = 32;
  private static final byte[] MIN_KEY = {};

  private final RocksDbConfig config;
  private final RocksDB db;
  private final Map<ColumnFamily, ColumnFamilyHandle> families;
  private final List<ColumnFamilyHandle> handles;
  private final ReadOptions valueOptions = RocksDbConfig.newValueOptions();

  private RocksCheckpoint(RocksDbConfig config, RocksDB db, List<ColumnFamilyHandle> handles) {
    this.config = config;
    this.db = db;
    this.families = RocksEngine.indexByFamily(handles);
    this.handles = handles;
  }

  static RocksCheckpoint open(Path directory, Path logDirectory) {
    NativeLibrary.load(logDirectory);
    RocksDbConfig config =
        new RocksDbConfig(new NativeMemory(MEMORY_BYTES), /* gatesFlushes= */ false);
    config
        .options()
        .setCreateIfMissing(false)
        .setAdviseRandomOnOpen(false) // a backup reads the blob files in order, and needs readahead
        .setMaxOpenFiles(MAX_OPEN_FILES)
        .setTableCacheNumshardbits(0) // with more shards than files, two files can evict each other
        .setDbLogDir(logDirectory.toString());
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    RocksCheckpoint view;
    try {
      DbDirectory.checkFormat(directory);
      RocksDB db =
          RocksDB.openReadOnly(
              config.options(), config.pathTo(directory).toString(), config.families(), handles);
      view = new RocksCheckpoint(config, db, handles);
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

  @Override
  public void verifyChecksums() {
    try {
      db.verifyChecksum();
    } catch (RocksDBException e) {
      throw StorageException.of("verify", e);
    }
    verifyBlobs(() -> {});
  }

  @Override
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
    return RocksCursor.open(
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
