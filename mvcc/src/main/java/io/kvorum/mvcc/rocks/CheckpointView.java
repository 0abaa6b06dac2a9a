package io.kvorum.mvcc.rocks;

import java.nio.file.Path;
import java.util.SortedMap;
import java.util.TreeMap;

/// A read-only view of a checkpoint. Its files are never modified or dropped. Not thread-safe.
public interface CheckpointView extends StateView, AutoCloseable {
  /// Opens the checkpoint in `directory` and checks that no file is truncated. Throws
  /// [StoreOpenException] on failure.
  ///
  /// @param logDirectory the directory for RocksDB's info log, and for its native library if no
  ///   database has been opened yet
  static CheckpointView open(Path directory, Path logDirectory) {
    return directory.getFileSystem() instanceof StorageEngine.Provider provider
        ? provider.openCheckpoint(directory)
        : RocksCheckpoint.open(directory, logDirectory);
  }

  /// Reads every block of every file, and every large value. Throws [StorageException] on a
  /// checksum mismatch.
  void verifyChecksums();

  /// Like [#verifyChecksums], but reads with direct I/O where the file system supports it, so that
  /// the page cache cannot hide damage.
  ///
  /// @param throttle called before each file and large value
  void verifyChecksumsOnDisk(Runnable throttle);

  /// Returns the replicated metadata, keyed by owner name.
  default SortedMap<String, byte[]> metadata() {
    SortedMap<String, byte[]> metadata = new TreeMap<>();
    try (RowCursor rows = scan(ColumnFamily.META, new byte[0], null)) {
      for (; rows.isValid(); rows.next()) {
        metadata.put(KeyLayout.metaName(rows.key()), rows.value());
      }
    }
    metadata.remove(KeyLayout.STATE_KEY);
    return metadata;
  }

  @Override
  void close();
}
