package io.kvorum.mvcc.rocks;

import static java.util.Objects.requireNonNull;

import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.rocks.StoreUnusable.Reason;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/// A store's RocksDB database, and the sole owner of long-lived native handles.
///
/// The RocksDB WAL is disabled. Writes become durable at the next atomic flush, and unflushed
/// writes are replayed from the Raft log. The database is reference counted and [#close()] waits
/// for the last reference, because a native call on a closed database crashes the process.
/// Thread-safe, but only the `apply` thread calls [#write(WriteBatch)].
public final class StateDb implements AutoCloseable {
  /// Handles are ordered as in [DbFiles#families()], with the default column family first.
  private static final int FIRST_FAMILY = 1;

  /// The file that marks a directory as a RocksDB database.
  private static final String CURRENT = "CURRENT";

  private static final int FILES_BEFORE_MERGE = 16;

  /// Directory permissions. RocksDB has no option for file permissions (decision 41).
  static final Set<PosixFilePermission> OWNER_ONLY = PosixFilePermissions.fromString("rwx------");

  private final RocksDB db;
  private final DbFiles files;
  private final List<ColumnFamilyHandle> handles;
  private final Map<Family, ColumnFamilyHandle> families;
  private final FailureLatch failures;
  private final WriteOptions noLog = new WriteOptions().setDisableWAL(true);
  private final AtomicLong references = new AtomicLong(1);
  private final AtomicLong newFiles = new AtomicLong();
  private final AtomicLong startedWrites = new AtomicLong();
  private final AtomicLong finishedWrites = new AtomicLong();
  private final CompletableFuture<Void> unused = new CompletableFuture<>();

  private StateDb(
      RocksDB db, DbFiles files, List<ColumnFamilyHandle> handles, FailureLatch failures) {
    this.db = db;
    this.failures = failures;
    this.files = files;
    this.handles = handles;
    this.families = byFamily(handles);
  }

  static Map<Family, ColumnFamilyHandle> byFamily(List<ColumnFamilyHandle> handles) {
    Map<Family, ColumnFamilyHandle> families = new EnumMap<>(Family.class);
    Family[] inOrder = Family.values();
    for (int i = 0; i < inOrder.length; i++) {
      families.put(inOrder[i], handles.get(FIRST_FAMILY + i));
    }
    return families;
  }

  /// Opens or creates the database in `directory`. Throws [StoreUnusable] on failure, leaving the
  /// files unmodified.
  public static StateDb open(Path directory, StateDbOptions options) {
    NativeLibrary.load(options.nativeLibraryDirectory());
    try {
      Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(OWNER_ONLY));
      refuseOrphanedTables(directory);
    } catch (IOException e) {
      throw unreadable(directory, e);
    }
    NativeMemory memory = new NativeMemory(options.nativeBudgetBytes());
    return open(directory, new DbFiles(memory), new FailureLatch());
  }

  /// Rejects a directory that has SST files but no `CURRENT` file. RocksDB would create an empty
  /// database and delete them.
  private static void refuseOrphanedTables(Path directory) throws IOException {
    if (Files.exists(directory.resolve(CURRENT))) {
      return;
    }
    try (DirectoryStream<Path> tables = Files.newDirectoryStream(directory, "*.sst")) {
      if (tables.iterator().hasNext()) {
        throw new StoreUnusable(
            Reason.UNREADABLE,
            "cannot open " + directory,
            StorageFailure.damaged("%s is missing", directory.resolve(CURRENT)));
      }
    }
  }

  /// Opens the existing database in `directory`, sharing this database's native memory and
  /// [#failures()]. Throws [StoreUnusable] on failure.
  public StateDb openBeside(Path directory) {
    if (!Files.exists(directory.resolve(CURRENT))) {
      throw new StoreUnusable(Reason.UNREADABLE, "there is no database in " + directory);
    }
    return open(directory, new DbFiles(files.memory().retained()), failures);
  }

  private static StateDb open(Path directory, DbFiles files, FailureLatch failures) {
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    RocksDB db;
    try {
      refuseUnknownFamilies(directory);
      db = RocksDB.open(files.options(), directory.toString(), files.families(), handles);
    } catch (RocksDBException e) {
      files.close();
      throw unusable(directory, e);
    } catch (RuntimeException e) {
      files.close();
      throw e;
    }
    StateDb opened = new StateDb(db, files, handles, failures);
    try {
      opened.refuseUnknownFormat(directory);
    } catch (RuntimeException e) {
      opened.close();
      throw e;
    }
    return opened;
  }

  /// Rejects a database with unknown column families, created by a newer version. RocksDB would
  /// also reject it, but with a less helpful message.
  static void refuseUnknownFamilies(Path directory) throws RocksDBException {
    if (!Files.exists(directory.resolve(CURRENT))) {
      return;
    }
    List<String> known = new ArrayList<>();
    known.add(new String(RocksDB.DEFAULT_COLUMN_FAMILY, StandardCharsets.UTF_8));
    for (Family family : Family.values()) {
      known.add(family.columnFamily());
    }
    try (Options options = new Options()) {
      for (byte[] name : RocksDB.listColumnFamilies(options, directory.toString())) {
        String family = new String(name, StandardCharsets.UTF_8);
        if (!known.contains(family)) {
          throw new StoreUnusable(
              Reason.NEWER_FORMAT, directory + " contains unknown column family " + family);
        }
      }
    }
  }

  private void refuseUnknownFormat(Path directory) {
    byte[] state = get(Family.META, KeyLayout.stateKey());
    if (state == null) {
      return;
    }
    int format = state.length == 0 ? 0 : state[0] & 0xff;
    if (format > StateRecord.FORMAT) {
      throw new StoreUnusable(
          Reason.NEWER_FORMAT,
          directory
              + " has format "
              + format
              + ", this version reads formats up to "
              + StateRecord.FORMAT);
    }
    try {
      StateRecord.parse(state);
    } catch (StorageFailure e) {
      throw new StoreUnusable(Reason.UNREADABLE, directory + " has a damaged state record", e);
    }
  }

  static StoreUnusable unreadable(Path directory, IOException e) {
    return new StoreUnusable(Reason.UNREADABLE, "cannot use " + directory + ": " + e, e);
  }

  static StoreUnusable unusable(Path directory, RocksDBException e) {
    String message = String.valueOf(e.getMessage());
    Reason reason = Reason.UNREADABLE;
    if (message.contains("LOCK")) {
      reason = Reason.LOCKED;
    } else if (StorageFailure.kindOf(e) == StorageFailure.Kind.DISK_FULL) {
      reason = Reason.DISK_FULL;
    }
    return new StoreUnusable(reason, "cannot open " + directory + ": " + message, e);
  }

  /// Returns the latch to which every failure is reported before it is thrown.
  public FailureLatch failures() {
    return failures;
  }

  /// Reports a failure and returns the exception to throw.
  public StorageFailure failed(StorageFailure failure) {
    StorageFailure located = failure.in(db.getName());
    failures.report(located);
    return located;
  }

  private StorageFailure failed(String action, RocksDBException cause) {
    return failed(StorageFailure.of(action, cause));
  }

  /// Throws [StorageFailure] if a background flush or compaction has failed.
  ///
  /// This is polled because RocksJava's event listener cannot represent every background error,
  /// including a failed flush with the WAL disabled.
  public void checkBackgroundErrors() {
    try {
      if (db.getLongProperty("rocksdb.background-errors") > 0) {
        try (WriteBatch empty = new WriteBatch()) {
          db.write(noLog, empty); // throws the original error, which names the file
        }
        throw new RocksDBException("see " + db.getName() + "/LOG");
      }
    } catch (RocksDBException e) {
      throw failed("background flush or compaction", e);
    }
  }

  /// Increments the reference count. Must be paired with [#release()].
  public void retain() {
    long count = references.get();
    while (count > 0) {
      if (references.compareAndSet(count, count + 1)) {
        return;
      }
      count = references.get();
    }
    throw new IllegalStateException("the store is closed");
  }

  public void release() {
    long left = references.decrementAndGet();
    Invariant.check(left >= 0, "negative state database reference count: %d", left);
    if (left == 0) {
      unused.complete(null);
    }
  }

  byte @Nullable [] get(Family family, byte[] key) {
    try {
      return db.get(handle(family), key);
    } catch (RocksDBException e) {
      throw failed("read", e);
    }
  }

  byte @Nullable [] get(Family family, byte[] key, ReadOptions options) {
    try {
      return db.get(handle(family), options, key);
    } catch (RocksDBException e) {
      ReadLimit.abortIfReached(e);
      throw failed("read", e);
    }
  }

  /// Scans `[from, end)` at `snapshot`, or at the latest state if it is `null`.
  DbCursor scan(Family family, byte[] from, byte @Nullable [] end, @Nullable Snapshot snapshot) {
    return scan(family, from, end, snapshot, new ReadOptions());
  }

  /// Like [#scan], but does not fill the block cache.
  DbCursor scanOnce(Family family, byte[] from, byte @Nullable [] end, Snapshot snapshot) {
    return scan(family, from, end, snapshot, new ReadOptions().setFillCache(false));
  }

  /// The cursor takes ownership of `options`.
  DbCursor scan(
      Family family,
      byte[] from,
      byte @Nullable [] end,
      @Nullable Snapshot snapshot,
      ReadOptions options) {
    if (snapshot != null) {
      options.setSnapshot(snapshot);
    }
    return DbCursor.of(db, handle(family), from, end, options, this::failed);
  }

  /// Returns a cursor positioned at the last row of `[from, end)`.
  RowCursor last(Family family, byte[] from, byte[] end) {
    Slice lowerBound = new Slice(from);
    Slice upperBound = new Slice(end);
    ReadOptions options =
        new ReadOptions().setIterateLowerBound(lowerBound).setIterateUpperBound(upperBound);
    RocksIterator iterator = db.newIterator(handle(family), options);
    iterator.seekToLast();
    return new DbCursor(iterator, options, this::failed, lowerBound, upperBound);
  }

  /// Takes a snapshot of all writes so far. The caller must close it.
  public PinnedView pinnedView() {
    return new PinnedView(this, db.getSnapshot());
  }

  /// Returns the block cache usage in bytes, including memtables.
  long cachedBytes() {
    return files.cachedBytes();
  }

  void releaseSnapshot(Snapshot snapshot) {
    db.releaseSnapshot(snapshot);
  }

  ColumnFamilyHandle handle(Family family) {
    return requireNonNull(families.get(family));
  }

  /// Writes `batch` atomically. It is visible on return and durable after the next flush.
  void write(WriteBatch batch) {
    startedWrites.incrementAndGet();
    try {
      db.write(noLog, batch);
    } catch (RocksDBException e) {
      throw failed("write", e);
    } finally {
      finishedWrites.incrementAndGet();
    }
  }

  /// Returns the sequence number of the in-flight write, if any. Does not call into RocksDB.
  OptionalLong pendingWrite() {
    long finished = finishedWrites.get();
    return startedWrites.get() > finished ? OptionalLong.of(finished) : OptionalLong.empty();
  }

  /// Raises the L0 compaction trigger to reduce write amplification. The setting lasts until the
  /// database is closed.
  void expectManyRows() {
    MutableColumnFamilyOptions merges =
        MutableColumnFamilyOptions.builder()
            .setLevel0FileNumCompactionTrigger(FILES_BEFORE_MERGE)
            .build();
    try {
      for (Family family : List.of(Family.LATEST, Family.DELETED, Family.HISTORY, Family.LEASE)) {
        db.setOptions(handle(family), merges);
      }
    } catch (RocksDBException e) {
      throw failed("set options", e);
    }
  }

  /// Starts an external SST file for ingestion.
  NewFile newFile(Family family) {
    String path = db.getName() + "/new-" + newFiles.incrementAndGet();
    return new NewFile(db, handle(family), files.ofNewFile(family), path);
  }

  /// Makes all prior writes durable, atomically across column families and at a batch boundary.
  public void flush() {
    try (FlushOptions options = new FlushOptions().setWaitForFlush(true)) {
      db.flush(options, handles);
    } catch (RocksDBException e) {
      throw failed("flush", e);
    }
  }

  /// Drops the SST files that contain only history below main revision `main`. This ignores
  /// snapshots and is immediately durable, so the corresponding compacted revision must already
  /// have been flushed (spec/mvcc.md §11.1).
  public void dropHistoryFilesBelow(long main) {
    List<byte[]> range = List.of(KeyLayout.historyKey(0, 0), KeyLayout.historyKey(main, 0));
    try {
      db.deleteFilesInRanges(handle(Family.HISTORY), range, false);
    } catch (RocksDBException e) {
      throw failed("drop history files", e);
    }
  }

  /// Deletes the history below main revision `main` with a range tombstone. The space is reclaimed
  /// once the files are compacted and no snapshot references the rows.
  public void removeHistoryBelow(long main) {
    if (main <= 0) {
      return;
    }
    try {
      db.deleteRange(
          handle(Family.HISTORY), noLog, KeyLayout.historyKey(0, 0), KeyLayout.historyKey(main, 0));
    } catch (RocksDBException e) {
      throw failed("remove history", e);
    }
  }

  /// Runs a full RocksDB compaction, dropping deleted rows that no snapshot references. Rewrites
  /// the entire database.
  public void rewriteFiles() {
    try {
      for (Family family : Family.values()) {
        db.compactRange(handle(family));
      }
    } catch (RocksDBException e) {
      throw failed("rewrite files", e);
    }
  }

  /// Flushes and creates a hard-linked checkpoint in `directory`, which must not exist. Errors are
  /// not reported to [#failures()], since they might affect only the copy.
  public void checkpoint(Path directory) {
    try (Checkpoint checkpoint = Checkpoint.create(db)) {
      checkpoint.createCheckpoint(directory.toString());
      Files.setPosixFilePermissions(directory, OWNER_ONLY);
    } catch (RocksDBException e) {
      throw StorageFailure.of("checkpoint", e);
    } catch (IOException e) {
      throw unreadable(directory, e);
    }
  }

  /// Returns the total size of the SST files referenced by the current version or by readers.
  public long fileBytes() {
    try {
      long bytes = 0;
      for (ColumnFamilyHandle family : handles) {
        bytes += db.getLongProperty(family, "rocksdb.total-sst-files-size");
      }
      return bytes;
    } catch (RocksDBException e) {
      throw failed("size", e);
    }
  }

  /// Waits for the last reference to be released, then closes without flushing. Unflushed writes
  /// are replayed from the Raft log.
  @Override
  public void close() {
    release();
    unused.join();
    closeUnused();
  }

  /// Like [#close()], but asynchronous: the database is closed on `closer` once the last reference
  /// is released.
  public CompletableFuture<Void> closeLater(Executor closer) {
    release();
    return unused.thenRunAsync(this::closeUnused, closer);
  }

  private void closeUnused() {
    for (ColumnFamilyHandle handle : handles) {
      handle.close();
    }
    db.close();
    noLog.close();
    files.close();
  }
}
