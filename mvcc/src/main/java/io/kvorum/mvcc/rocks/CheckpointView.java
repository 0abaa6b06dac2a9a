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
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/// A read-only view of a checkpoint. Its files are never modified or dropped. Not thread-safe.
public final class CheckpointView implements StateView, AutoCloseable {
  private static final long MEMORY_BYTES = 1 << 20;
  private static final int OPEN_FILES = 16;
  private static final byte[] FIRST = {};

  private final DbFiles files;
  private final RocksDB db;
  private final Map<Family, ColumnFamilyHandle> families;
  private final List<ColumnFamilyHandle> handles;

  private CheckpointView(DbFiles files, RocksDB db, List<ColumnFamilyHandle> handles) {
    this.files = files;
    this.db = db;
    this.families = StateDb.byFamily(handles);
    this.handles = handles;
  }

  /// Opens the checkpoint in `directory` and checks that no file is truncated. Throws
  /// [StoreUnusable] on failure.
  ///
  /// @param logDirectory the directory for RocksDB's info log
  public static CheckpointView open(Path directory, Path logDirectory) {
    DbFiles files = new DbFiles(new NativeMemory(MEMORY_BYTES));
    files
        .options()
        .setCreateIfMissing(false)
        .setMaxOpenFiles(OPEN_FILES)
        .setDbLogDir(logDirectory.toString());
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    CheckpointView view;
    try {
      StateDb.refuseUnknownFamilies(directory);
      RocksDB db =
          RocksDB.openReadOnly(files.options(), directory.toString(), files.families(), handles);
      view = new CheckpointView(files, db, handles);
    } catch (RocksDBException e) {
      files.close();
      throw StateDb.unusable(directory, e);
    } catch (RuntimeException e) {
      files.close();
      throw e;
    }
    try {
      view.requireWholeFiles(directory);
      return view;
    } catch (IOException e) {
      view.close();
      throw StateDb.unreadable(directory, e);
    }
  }

  /// Checks file sizes up front; RocksDB only does so when it reads a file.
  private void requireWholeFiles(Path directory) throws IOException {
    for (LiveFileMetaData file : db.getLiveFilesMetaData()) {
      Path path = directory.resolve(file.fileName().substring(1)); // strip the leading slash
      long size = Files.size(path);
      if (size != file.size()) {
        throw new IOException(path + " has " + size + " bytes instead of " + file.size());
      }
    }
  }

  /// Reads every block of every SST file. Throws [StorageFailure] on a checksum mismatch.
  public void verifyChecksums() {
    try {
      db.verifyChecksum();
    } catch (RocksDBException e) {
      throw StorageFailure.of("verify", e);
    }
  }

  /// Returns the replicated metadata, keyed by owner name.
  public SortedMap<String, byte[]> facts() {
    SortedMap<String, byte[]> facts = new TreeMap<>();
    try (RowCursor rows = scan(Family.META, FIRST, null)) {
      for (; rows.isValid(); rows.next()) {
        facts.put(KeyLayout.metaName(rows.key()), rows.value());
      }
    }
    facts.remove(KeyLayout.STATE);
    return facts;
  }

  @Override
  public byte @Nullable [] get(Family family, byte[] key) {
    try {
      return db.get(requireNonNull(families.get(family)), key);
    } catch (RocksDBException e) {
      throw StorageFailure.of("read", e);
    }
  }

  @Override
  public RowCursor scan(Family family, byte[] from, byte @Nullable [] end) {
    ReadOptions once = new ReadOptions().setFillCache(false);
    return DbCursor.of(
        db, requireNonNull(families.get(family)), from, end, once, UnaryOperator.identity());
  }

  @Override
  public void close() {
    handles.forEach(ColumnFamilyHandle::close);
    db.close();
    files.close();
  }
}
