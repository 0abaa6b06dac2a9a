package io.kvorum.mvcc.rocks;

import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// An open database of ordered rows, which knows nothing about their encoding. [RocksEngine] is the
/// one that a member uses, and `StorageEngineTest` states the contract. Thread-safe.
///
/// As a [StateView], it shows the latest writes. They are durable only after [#flush], although the
/// engine may flush earlier. A failed operation reports a [StorageException] to the engine's
/// [FailureLatch], and then throws it.
public interface StorageEngine extends StateView, AutoCloseable {
  /// This many adjacent deleted rows slow a scan by about a millisecond. Once they have been
  /// flushed, the engine removes them by itself.
  int MANY_TOMBSTONES = 4_096;

  /// Implemented by a [FileSystem] that has an engine of its own, because RocksDB can reach only
  /// the operating system's files. Both methods throw [StoreOpenException] on failure.
  interface Provider {
    /// Opens or creates the database in `directory`.
    StorageEngine open(Path directory, FailureLatch failureLatch);

    CheckpointView openCheckpoint(Path directory);
  }

  /// Changes that take effect atomically, in order. Not thread-safe.
  interface Batch extends AutoCloseable {
    void put(ColumnFamily columnFamily, byte[] key, byte[] value);

    void delete(ColumnFamily columnFamily, byte[] key);

    /// Deletes `[from, end)`.
    void deleteRange(ColumnFamily columnFamily, byte[] from, byte[] end);

    long sizeBytes();

    void clear();

    @Override
    void close();
  }

  /// The rows as of one moment, except for those that [#dropFiles] removes. Thread-safe.
  interface Snapshot extends AutoCloseable {
    /// Returns the value, or null if there is no such row.
    ///
    /// @throws ReadLimit.ExceededException if the row is not in `tier`
    byte @Nullable [] get(ColumnFamily columnFamily, byte[] key, ReadLimit.Tier tier);

    /// Like [#get] for each key, reading from the disk if necessary.
    default List<byte @Nullable []> getAll(ColumnFamily columnFamily, List<byte[]> keys) {
      List<byte @Nullable []> values = new ArrayList<>();
      keys.forEach(key -> values.add(get(columnFamily, key, ReadLimit.Tier.DISK)));
      return values;
    }

    DbCursor scan(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end);

    /// Returns a cursor that enforces the tier and the tombstone limit of `limit`.
    DbCursor scan(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end, ReadLimit limit);

    DbCursor scanWithoutCacheFill(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end);

    @Override
    void close();
  }

  @Override
  DbCursor scan(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end);

  /// Returns a cursor positioned at the last row of `[from, end)`.
  RowCursor seekToLast(ColumnFamily columnFamily, byte[] from, byte[] end);

  Snapshot newSnapshot();

  Batch newBatch();

  /// Writes a batch from [#newBatch], which can then be cleared and reused.
  void write(Batch batch);

  /// Makes all prior writes durable, atomically across column families and at a batch boundary.
  void flush();

  /// Returns what every flush passes, which a sibling shares.
  FlushGate flushGate();

  /// Drops the files that contain only rows of `[from, end)`. This is immediately durable, and
  /// affects snapshots, but not cursors that are already open.
  void dropFiles(ColumnFamily columnFamily, byte[] from, byte[] end);

  /// Drops the files whose large values have all been deleted, if the disk has room to find them.
  void dropUnreferencedValues();

  /// Drops the files of the `staging` column family if all of its rows have been deleted.
  void dropStagedChunks();

  /// Reclaims some of the space of deleted large values, and returns whether there may be more.
  /// Calls must not overlap.
  boolean collectGarbage();

  /// What a rewrite covers.
  enum Scope {
    /// Every file.
    ALL,
    /// Everything but the history and the large values, which hold nearly all of the undo window.
    KEYS
  }

  /// Returns the free space that a rewrite needs. It writes a copy of the files before it deletes
  /// them.
  long bytesToRewrite(Scope scope);

  /// Returns the free space of the database's disk.
  long usableDiskBytes();

  /// Returns whether the disk has room for a rewrite.
  default boolean canRewrite(Scope scope) {
    return usableDiskBytes() >= bytesToRewrite(scope);
  }

  /// Checks that the disk has room for a rewrite.
  ///
  /// @throws InsufficientSpaceException if it does not
  default void checkSpaceForRewrite(Scope scope) {
    long requiredBytes = bytesToRewrite(scope);
    long usableBytes = usableDiskBytes();
    if (usableBytes < requiredBytes) {
      throw new InsufficientSpaceException(requiredBytes, usableBytes);
    }
  }

  /// Like [#compactAll], for [Scope#KEYS].
  void compactKeys();

  /// Rewrites the entire database, dropping the deleted rows that no snapshot references.
  void compactAll();

  /// Rewrites the files in which the history below `revision`, retired tombstones, or deleted large
  /// values take a good part of the space. It skips those whose copy would not leave `reserveBytes`
  /// free, and does not count on any file being freed. For a database without readers.
  void shrink(long revision, long reserveBytes);

  /// Like [#compactAll], but also replaces the files that seem to hold nothing obsolete, and the
  /// engine's own records of the keys in earlier files.
  void replaceAllFiles();

  /// Returns the names of the files that make up the current version of the database.
  Set<String> liveFiles();

  /// Returns the names of the files that can hold keys or values. That includes the obsolete ones,
  /// which stay while a cursor uses them, and are then deleted in the background.
  Set<String> storedFiles();

  /// Returns a position in the sequence of writes that follows all writes so far.
  long writeSequence();

  /// Returns whether a snapshot that was taken before this [#writeSequence] is still open, and thus
  /// keeps deleted rows in the files.
  boolean hasSnapshotBefore(long sequence);

  /// Flushes, and creates a durable copy in `directory`, which must not exist. Errors are not
  /// reported to the latch, since they might affect only the copy.
  void checkpoint(Path directory);

  /// Opens the existing database in `directory`, which shares this one's memory and latch. Throws
  /// [StoreOpenException] on failure.
  StorageEngine openSibling(Path directory);

  /// Throws [StorageException] if a background flush or compaction has failed.
  void checkBackgroundErrors();

  /// Returns the total size of the files that the current version or readers refer to.
  long fileBytes();

  /// Closes the database without flushing. All snapshots and cursors must have been closed.
  @Override
  void close();
}
