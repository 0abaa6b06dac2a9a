package io.kvorum.mvcc.rocks;

import static java.util.Objects.requireNonNull;

import io.kvorum.common.DirectoryPin;
import io.kvorum.common.FileOperations;
import io.kvorum.common.Invariant;
import io.kvorum.common.PrivateFiles;
import io.kvorum.mvcc.rocks.StoreOpenException.Reason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.FlushOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/// A store's RocksDB database, and the sole owner of long-lived native handles.
///
/// The RocksDB WAL is disabled. Writes become durable at the next atomic flush, and unflushed
/// writes are replayed from the Raft log. The database is reference counted and [#close()] waits
/// for the last reference, because a native call on a closed database crashes the process.
/// Thread-safe. Only the `apply` thread writes rows that readers can see.
public final class StateDb implements AutoCloseable {
  /// Free space that a rewrite leaves for the writes that arrive while it runs.
  private static final long REWRITE_HEADROOM_BYTES = 64L << 20;

  /// Handles are ordered as in [RocksDbConfig#families()], with the default column family first.
  private static final int FIRST_FAMILY_INDEX = 1;

  private final RocksDB db;
  private final RocksDbConfig config;
  private final List<ColumnFamilyHandle> handles;
  private final Map<ColumnFamily, ColumnFamilyHandle> families;
  private final FailureLatch failureLatch;
  private final WriteOptions writeOptions = new WriteOptions().setDisableWAL(true);
  private final AtomicLong refCount = new AtomicLong(1);
  private final AtomicLong startedWrites = new AtomicLong();
  private final AtomicLong finishedWrites = new AtomicLong();
  private final Path location;
  private final DirectoryPin pin;
  private final CheckpointLock checkpointLock = new CheckpointLock();
  private final CompletableFuture<Void> releaseFuture = new CompletableFuture<>();

  private StateDb(
      Path location,
      RocksDB db,
      RocksDbConfig config,
      List<ColumnFamilyHandle> handles,
      FailureLatch failureLatch) {
    this.location = location;
    this.pin = new DirectoryPin(location);
    this.db = db;
    this.failureLatch = failureLatch;
    this.config = config;
    this.handles = handles;
    this.families = indexByFamily(handles);
  }

  static Map<ColumnFamily, ColumnFamilyHandle> indexByFamily(List<ColumnFamilyHandle> handles) {
    Map<ColumnFamily, ColumnFamilyHandle> families = new EnumMap<>(ColumnFamily.class);
    ColumnFamily[] columnFamilies = ColumnFamily.values();
    for (int i = 0; i < columnFamilies.length; i++) {
      families.put(columnFamilies[i], handles.get(FIRST_FAMILY_INDEX + i));
    }
    return families;
  }

  /// Opens or creates the database in `directory`. Throws [StoreOpenException] on failure, leaving
  /// the files unmodified.
  public static StateDb open(Path directory, StateDbOptions options) {
    NativeLibrary.load(options.nativeLibraryDirectory());
    try {
      PrivateFiles.createDirectories(directory); // RocksDB has no option for file permissions
      DbDirectory.checkNoOrphanedSstFiles(directory);
    } catch (IOException e) {
      throw DbDirectory.toUnreadableException(directory, e);
    }
    NativeMemory memory = new NativeMemory(options.nativeBudgetBytes());
    return open(directory, new RocksDbConfig(memory), new FailureLatch());
  }

  /// Opens the existing database in `directory`, sharing this database's native memory and
  /// [#failureLatch()]. Throws [StoreOpenException] on failure.
  public StateDb openSibling(Path directory) {
    if (!DbDirectory.containsDatabase(directory)) {
      throw new StoreOpenException(Reason.UNREADABLE, "no database found in " + directory);
    }
    return open(directory, new RocksDbConfig(config.memory().retain()), failureLatch);
  }

  private static StateDb open(Path directory, RocksDbConfig config, FailureLatch failureLatch) {
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    RocksDB db;
    try {
      DbDirectory.checkFormat(directory);
      Path alias = DbAlias.create(directory);
      db = RocksDB.open(config.options(), alias.toString(), config.families(), handles);
      DbAlias.deleteAll(directory, alias);
    } catch (RocksDBException e) {
      config.close();
      throw DbDirectory.toOpenException(directory, e);
    } catch (RuntimeException e) {
      config.close();
      throw e;
    }
    StateDb stateDb = new StateDb(directory, db, config, handles, failureLatch);
    try {
      db.disableFileDeletions(); // a compaction may already be running
      DbDirectory.checkBlobFilesExist(db, directory);
      db.enableFileDeletions();
      return stateDb;
    } catch (RocksDBException e) {
      stateDb.close();
      throw DbDirectory.toOpenException(directory, e);
    } catch (RuntimeException e) {
      stateDb.close();
      throw e;
    }
  }

  /// Returns the latch to which every failure is reported before it is thrown.
  public FailureLatch failureLatch() {
    return failureLatch;
  }

  /// Reports a failure and returns the exception to throw.
  public StorageException reportFailure(StorageException failure) {
    StorageException withPath = failure.withDirectory(location.toString());
    failureLatch.report(withPath);
    return withPath;
  }

  private StorageException reportFailure(String action, RocksDBException cause) {
    return reportFailure(StorageException.of(action, cause));
  }

  /// Throws [StorageException] if a background flush or compaction has failed.
  ///
  /// This is polled because RocksJava's event listener cannot represent every background error,
  /// including a failed flush with the WAL disabled.
  public void checkBackgroundErrors() {
    try {
      if (db.getLongProperty("rocksdb.background-errors") > 0) {
        throw backgroundError();
      }
    } catch (RocksDBException e) {
      StorageException failure = reportFailure("background flush or compaction", e);
      db.cancelAllBackgroundWork(false); // fails a stalled write, which would wait for disk space
      throw failure;
    }
  }

  /// Returns the cause of a background error. RocksDB exposes it only by failing later writes. A
  /// full disk is the one error that does not always fail them: RocksDB keeps accepting writes if
  /// it hit a compaction, and clears the error once there is space again.
  private RocksDBException backgroundError() {
    try (WriteOptions options = new WriteOptions().setDisableWAL(true).setNoSlowdown(true);
        WriteBatch empty = new WriteBatch()) {
      db.write(options, empty);
    } catch (RocksDBException e) {
      if (e.getStatus() == null || e.getStatus().getCode() != Status.Code.Incomplete) {
        return e; // not just a write stall
      }
    }
    return new RocksDBException("No space left on device");
  }

  /// Increments the reference count. Must be paired with [#release()].
  public void retain() {
    long count = refCount.get();
    while (count > 0) {
      if (refCount.compareAndSet(count, count + 1)) {
        return;
      }
      count = refCount.get();
    }
    throw new IllegalStateException("the store is closed");
  }

  public void release() {
    long remaining = refCount.decrementAndGet();
    Invariant.check(remaining >= 0, "negative state database reference count: %d", remaining);
    if (remaining == 0) {
      releaseFuture.complete(null);
    }
  }

  byte @Nullable [] get(ColumnFamily columnFamily, byte[] key) {
    try {
      return db.get(handle(columnFamily), key);
    } catch (RocksDBException e) {
      throw reportFailure("read", e);
    }
  }

  byte @Nullable [] get(ColumnFamily columnFamily, byte[] key, ReadOptions options) {
    try {
      return db.get(handle(columnFamily), options, key);
    } catch (RocksDBException e) {
      ReadLimit.throwIfExceeded(e);
      throw reportFailure("read", e);
    }
  }

  /// Scans `[from, end)` at `snapshot`, or at the latest state if it is `null`.
  DbCursor scan(
      ColumnFamily columnFamily, byte[] from, byte @Nullable [] end, @Nullable Snapshot snapshot) {
    return scan(columnFamily, from, end, snapshot, new ReadOptions());
  }

  /// Like [#scan], but does not fill the block cache.
  DbCursor scanWithoutCacheFill(
      ColumnFamily columnFamily, byte[] from, byte @Nullable [] end, Snapshot snapshot) {
    return scan(columnFamily, from, end, snapshot, new ReadOptions().setFillCache(false));
  }

  /// The cursor takes ownership of `options`.
  DbCursor scan(
      ColumnFamily columnFamily,
      byte[] from,
      byte @Nullable [] end,
      @Nullable Snapshot snapshot,
      ReadOptions options) {
    if (snapshot != null) {
      options.setSnapshot(snapshot);
    }
    return DbCursor.open(db, handle(columnFamily), from, end, options, this::reportFailure);
  }

  /// Returns a cursor positioned at the last row of `[from, end)`.
  RowCursor seekToLast(ColumnFamily columnFamily, byte[] from, byte[] end) {
    Slice lowerBound = new Slice(from);
    Slice upperBound = new Slice(end);
    ReadOptions options =
        new ReadOptions().setIterateLowerBound(lowerBound).setIterateUpperBound(upperBound);
    RocksIterator iterator = db.newIterator(handle(columnFamily), options);
    iterator.seekToLast();
    return new DbCursor(iterator, options, this::reportFailure, lowerBound, upperBound);
  }

  /// Takes a snapshot that includes all prior writes. The caller must close it.
  public SnapshotView newSnapshotView() {
    return new SnapshotView(this, db.getSnapshot());
  }

  /// Returns the block cache usage in bytes, including memtables.
  long cachedBytes() {
    return config.cachedBytes();
  }

  void releaseSnapshot(Snapshot snapshot) {
    db.releaseSnapshot(snapshot);
  }

  ColumnFamilyHandle handle(ColumnFamily columnFamily) {
    return requireNonNull(families.get(columnFamily));
  }

  /// Writes `batch` atomically. It is visible on return and durable after the next flush.
  void write(WriteBatch batch) {
    startedWrites.incrementAndGet();
    try {
      db.write(writeOptions, batch);
    } catch (RocksDBException e) {
      throw reportFailure("write", e);
    } finally {
      finishedWrites.incrementAndGet();
    }
  }

  /// Returns the sequence number of the in-flight write, if any. Does not call into RocksDB.
  OptionalLong pendingWrite() {
    long finishedCount = finishedWrites.get();
    return startedWrites.get() > finishedCount
        ? OptionalLong.of(finishedCount)
        : OptionalLong.empty();
  }

  /// Makes all prior writes durable, atomically across column families and at a batch boundary.
  public void flush() {
    try (FlushOptions options = new FlushOptions().setWaitForFlush(true)) {
      checkNotDisplaced();
      db.flush(options, handles);
    } catch (RocksDBException e) {
      throw reportFailure("flush", e);
    }
  }

  /// Drops the SST files that contain only history below main revision `revision`. This ignores
  /// snapshots and is immediately durable, so the corresponding compacted revision must already
  /// have been flushed (spec/mvcc.md §11.1).
  public void dropHistoryFilesBelow(long revision) {
    List<byte[]> range = List.of(KeyLayout.historyKey(0, 0), KeyLayout.historyKey(revision, 0));
    try {
      db.deleteFilesInRanges(handle(ColumnFamily.HISTORY), range, false);
    } catch (RocksDBException e) {
      throw reportFailure("drop history files", e);
    }
  }

  /// Deletes the history below main revision `revision` with a range tombstone. The space is
  /// reclaimed once the files are compacted and no snapshot references the rows.
  public void removeHistoryBelow(long revision) {
    if (revision > 0) {
      removeRange(
          ColumnFamily.HISTORY, KeyLayout.historyKey(0, 0), KeyLayout.historyKey(revision, 0));
    }
  }

  void removeRange(ColumnFamily columnFamily, byte[] from, byte[] end) {
    try {
      db.deleteRange(handle(columnFamily), writeOptions, from, end);
    } catch (RocksDBException e) {
      throw reportFailure("remove rows", e);
    }
  }

  /// Checks that the disk has room for [#compactAll], which writes a copy of the files before it
  /// deletes them.
  ///
  /// @throws InsufficientSpaceException if it does not
  public void checkSpaceForRewrite() {
    long requiredBytes = fileBytes() + REWRITE_HEADROOM_BYTES;
    for (ColumnFamily columnFamily : ColumnFamily.values()) {
      requiredBytes += property(columnFamily, "rocksdb.cur-size-all-mem-tables");
    }
    long usableBytes = usableDiskBytes();
    if (usableBytes < requiredBytes) {
      throw new InsufficientSpaceException(requiredBytes, usableBytes);
    }
  }

  /// Runs a full RocksDB compaction, dropping deleted rows that no snapshot references. Rewrites
  /// the entire database.
  public void compactAll() {
    for (ColumnFamily columnFamily : ColumnFamily.values()) {
      compact(columnFamily);
    }
    BlobGarbageCollector.collectAll(this);
  }

  /// Rewrites all SST files of a column family, including those at the bottommost level.
  void compact(ColumnFamily columnFamily) {
    try (CompactRangeOptions options = new CompactRangeOptions()) {
      options.setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized);
      checkNotDisplaced();
      db.compactRange(handle(columnFamily), null, null, options);
    } catch (RocksDBException e) {
      throw reportFailure("rewrite files", e);
    }
  }

  /// Changes options until the database is closed.
  void setOptions(ColumnFamily columnFamily, MutableColumnFamilyOptions options) {
    try {
      db.setOptions(handle(columnFamily), options);
    } catch (RocksDBException e) {
      throw reportFailure("set options", e);
    }
  }

  /// Flushes and creates a hard-linked checkpoint in `directory`, which must not exist. Errors are
  /// not reported to [#failureLatch()], since they might affect only the copy. Waits for a batch
  /// that has [SpilledDeletes].
  public void checkpoint(Path directory) {
    checkpointLock.run(() -> createCheckpoint(directory));
  }

  CheckpointLock checkpointLock() {
    return checkpointLock;
  }

  private void createCheckpoint(Path directory) {
    try (Checkpoint checkpoint = Checkpoint.create(db)) {
      checkNotDisplaced();
      checkpoint.createCheckpoint(directory.toString());
      PrivateFiles.restrict(directory);
    } catch (RocksDBException e) {
      throw StorageException.of("checkpoint", e);
    } catch (IOException e) {
      throw DbDirectory.toUnreadableException(directory, e);
    }
  }

  /// Returns the total size of the SST and blob files referenced by the current version or by
  /// readers.
  public long fileBytes() {
    long bytes = property(ColumnFamily.VALUE, "rocksdb.total-blob-file-size");
    for (ColumnFamily columnFamily : ColumnFamily.values()) {
      bytes += property(columnFamily, "rocksdb.total-sst-files-size");
    }
    return bytes;
  }

  long usableDiskBytes() {
    return FileOperations.usableBytes(location);
  }

  /// Returns the number of blob files in the current version.
  public long blobFileCount() {
    return property(ColumnFamily.VALUE, "rocksdb.num-blob-files");
  }

  long property(ColumnFamily columnFamily, String name) {
    try {
      return db.getLongProperty(handle(columnFamily), name);
    } catch (RocksDBException e) {
      throw reportFailure("read " + name, e);
    }
  }

  /// Waits for the last reference to be released, then closes without flushing. Unflushed writes
  /// are replayed from the Raft log.
  @Override
  public void close() {
    release();
    releaseFuture.join();
    closeHandles();
  }

  /// Like [#close()], but asynchronous: the database is closed on `executor` once the last
  /// reference is released.
  public CompletableFuture<Void> closeAsync(Executor executor) {
    release();
    return releaseFuture.thenRunAsync(this::closeHandles, executor);
  }

  /// The [DbAlias] does not help if the other directory is a copy that was made while this was
  /// open.
  private boolean isDisplaced() {
    return pin.findChange().isPresent() && Files.exists(location);
  }

  private void checkNotDisplaced() throws RocksDBException {
    if (isDisplaced()) {
      throw new RocksDBException("another directory has taken the place of the database");
    }
  }

  /// Leaves the database open but idle until the process exits. Closing it would delete the other
  /// database's files as obsolete, and replace its manifest as corrupt.
  private void abandon() {
    try {
      db.disableFileDeletions();
    } catch (RocksDBException e) {
      throw reportFailure("close", e);
    } finally {
      db.cancelAllBackgroundWork(/* wait= */ true);
    }
  }

  private void closeHandles() {
    if (db.isOwningHandle() && isDisplaced()) {
      abandon();
      return;
    }
    for (ColumnFamilyHandle handle : handles) {
      handle.close();
    }
    if (db.isOwningHandle()) {
      db.close();
      DbAlias.deleteAll(location, location);
    }
    writeOptions.close();
    config.close();
  }
}
