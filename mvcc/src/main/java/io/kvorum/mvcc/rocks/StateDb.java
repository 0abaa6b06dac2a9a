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

/// The RocksDB database of a store. It alone owns native handles that exist longer than a method
/// runs.
///
/// RocksDB's own write-ahead log is off. Written rows become durable with the next flush, in all
/// families together, and the Raft log replays the rest. Every user holds a counted reference, and
/// [#close()] waits for the last one, because a native call on a closed database crashes the
/// process. Any thread; only the thread `apply` calls [#write(WriteBatch)].
public final class StateDb implements AutoCloseable {
  /// Handles are in the order of [DbFiles#families()]: RocksDB's default family comes first.
  private static final int FIRST_FAMILY = 1;

  /// Without this file there is no database.
  private static final String CURRENT = "CURRENT";

  private static final int FILES_BEFORE_MERGE = 16;

  /// The mode of directories. RocksDB has no option for the mode of its files (decision 41).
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

  /// Opens or creates the database in `directory`. Throws [StoreUnusable] if this is impossible;
  /// the files are unchanged then.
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

  /// Refuses table files without `CURRENT`. RocksDB would create an empty database, and delete
  /// them.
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

  /// Opens the existing database in `directory`, which shares the native memory and the
  /// [#failures()] of this one. Throws [StoreUnusable], too.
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

  /// Refuses a database with unknown families, which a newer version has created. RocksDB would
  /// refuse it as well, but with a less helpful message.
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
              Reason.NEWER_FORMAT, directory + " holds the unknown family " + family);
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

  /// Where every failed operation of this database is reported before it throws.
  public FailureLatch failures() {
    return failures;
  }

  /// Reports a failure of this database, and returns the exception to throw.
  public StorageFailure failed(StorageFailure failure) {
    StorageFailure located = failure.in(db.getName());
    failures.report(located);
    return located;
  }

  private StorageFailure failed(String action, RocksDBException cause) {
    return failed(StorageFailure.of(action, cause));
  }

  /// Throws [StorageFailure] if one of RocksDB's own flushes or compactions has failed.
  ///
  /// This is polled because RocksDB's Java event listener cannot represent all kinds of background
  /// errors, among them that of a flush without a write-ahead log.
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

  /// Adds a reference, which must be returned with [#release()].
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
    Invariant.check(left >= 0, "references of the state database fell to %d", left);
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

  /// The rows of `[from, end)` at `snapshot`, or the newest ones if that is `null`.
  DbCursor scan(Family family, byte[] from, byte @Nullable [] end, @Nullable Snapshot snapshot) {
    return scan(family, from, end, snapshot, new ReadOptions());
  }

  /// Like [#scan], but the blocks that it reads do not stay in the cache.
  DbCursor scanOnce(Family family, byte[] from, byte @Nullable [] end, Snapshot snapshot) {
    return scan(family, from, end, snapshot, new ReadOptions().setFillCache(false));
  }

  /// The cursor owns `options`.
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

  /// A cursor on the last row of `[from, end)`.
  RowCursor last(Family family, byte[] from, byte[] end) {
    Slice lowerBound = new Slice(from);
    Slice upperBound = new Slice(end);
    ReadOptions options =
        new ReadOptions().setIterateLowerBound(lowerBound).setIterateUpperBound(upperBound);
    RocksIterator iterator = db.newIterator(handle(family), options);
    iterator.seekToLast();
    return new DbCursor(iterator, options, this::failed, lowerBound, upperBound);
  }

  /// The state after everything that was written so far. The caller closes it.
  public PinnedView pinnedView() {
    return new PinnedView(this, db.getSnapshot());
  }

  /// Bytes in the block cache, including memtables.
  long cachedBytes() {
    return files.cachedBytes();
  }

  void releaseSnapshot(Snapshot snapshot) {
    db.releaseSnapshot(snapshot);
  }

  ColumnFamilyHandle handle(Family family) {
    return requireNonNull(families.get(family));
  }

  /// Writes all rows of `batch` atomically. Visible on return, durable after the next flush.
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

  /// The sequence number of the write in progress, if any. Does not call RocksDB.
  OptionalLong pendingWrite() {
    long finished = finishedWrites.get();
    return startedWrites.get() > finished ? OptionalLong.of(finished) : OptionalLong.empty();
  }

  /// Makes RocksDB merge files later than usual, so that it seldom writes a row twice. This ends
  /// when the database is closed.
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

  /// Starts a file that becomes a part of the database when it is complete.
  NewFile newFile(Family family) {
    String path = db.getName() + "/new-" + newFiles.incrementAndGet();
    return new NewFile(db, handle(family), files.ofNewFile(family), path);
  }

  /// Makes everything that was written before the call durable, all families at one batch boundary.
  public void flush() {
    try (FlushOptions options = new FlushOptions().setWaitForFlush(true)) {
      db.flush(options, handles);
    } catch (RocksDBException e) {
      throw failed("flush", e);
    }
  }

  /// Drops the files that contain only history below main revision `main`. This ignores pinned
  /// states, and takes effect at once, even across a crash. The compacted revision that allows it
  /// must have been flushed before (spec/mvcc.md §11.1).
  public void dropHistoryFilesBelow(long main) {
    List<byte[]> range = List.of(KeyLayout.historyKey(0, 0), KeyLayout.historyKey(main, 0));
    try {
      db.deleteFilesInRanges(handle(Family.HISTORY), range, false);
    } catch (RocksDBException e) {
      throw failed("drop history files", e);
    }
  }

  /// Removes the rows of history below main revision `main`. They take space until their files are
  /// rewritten, and as long as a pinned state contains them.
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

  /// Rewrites all files without the removed rows that no pinned state can read. This reads and
  /// writes everything.
  public void rewriteFiles() {
    try {
      for (Family family : Family.values()) {
        db.compactRange(handle(family));
      }
    } catch (RocksDBException e) {
      throw failed("rewrite files", e);
    }
  }

  /// Flushes the current state, and writes hard links to its files into `directory`, which must not
  /// exist. A failure is not reported to [#failures()]: it may concern only the copy.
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

  /// The size of all table files that readers or the newest version still need.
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

  /// Waits until the last reference is returned, then closes without writing anything. What was not
  /// flushed is replayed from the Raft log.
  @Override
  public void close() {
    release();
    unused.join();
    closeUnused();
  }

  /// Like [#close()], but does not wait: `closer` closes the database after the last reference is
  /// returned.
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
