package io.kvorum.mvcc.rocks;

import static java.util.Objects.requireNonNull;

import io.kvorum.common.DirectoryPin;
import io.kvorum.common.DiskBudget;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.mvcc.rocks.StoreOpenException.Reason;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.FlushOptions;
import org.rocksdb.Holder;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.Range;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/// A RocksDB database, and the sole owner of long-lived native handles. Its WAL is disabled, so
/// writes become durable at the next atomic flush.
final class RocksEngine implements StorageEngine {
  /// Handles are ordered as in [RocksDbConfig#families()], with the default column family first.
  private static final int FIRST_FAMILY_INDEX = 1;

  /// The files that can hold keys or values. The info log has neither at its level.
  private static final Pattern DATA_FILE =
      Pattern.compile("(\\d+\\.(?:sst|blob)|MANIFEST-\\d+)(?:\\.trash)?");

  /// See [#rollManifest]. A shorter key takes more rounds, and a longer one can end up in the new
  /// manifest, which every checkpoint copies.
  private static final int PADDING_KEY_BYTES = 256 << 10;

  /// Enough to double a manifest of 128 MiB.
  private static final int MAX_PADDING_ROUNDS = 256;

  /// See [#shrink], which rewrites at most this many bytes for each one that it saves.
  private static final int MIN_SAVING_DIVISOR = 8;

  private final RocksDB db;
  private final RocksDbConfig config;
  private final List<ColumnFamilyHandle> handles;
  private final Map<ColumnFamily, ColumnFamilyHandle> families;
  private final FailureLatch failureLatch;
  private final WriteOptions writeOptions = new WriteOptions().setDisableWAL(true);
  private final Path location;
  private final DirectoryPin pin;

  private RocksEngine(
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
  static RocksEngine open(Path directory, StateDbOptions options, FailureLatch failureLatch) {
    NativeLibrary.load(options.nativeLibraryDirectory());
    try {
      PrivateFiles.createDirectories(directory); // RocksDB has no option for file permissions
      DbDirectory.checkNoOrphanedSstFiles(directory);
    } catch (IOException e) {
      throw DbDirectory.toUnreadableException(directory, e);
    }
    NativeMemory memory = new NativeMemory(options.nativeBudgetBytes());
    return open(directory, new RocksDbConfig(memory, options.gatesFlushes()), failureLatch);
  }

  @Override
  public RocksEngine openSibling(Path directory) {
    if (!DbDirectory.containsDatabase(directory)) {
      throw new StoreOpenException(Reason.UNREADABLE, "no database found in " + directory);
    }
    return open(directory, config.forSibling(), failureLatch);
  }

  private static RocksEngine open(Path directory, RocksDbConfig config, FailureLatch failureLatch) {
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    RocksDB db;
    try {
      DbDirectory.checkFormat(directory);
      Path path = config.pathTo(directory);
      Path alias = DbAlias.create(path);
      db = RocksDB.open(config.options(), alias.toString(), config.families(), handles);
      config.onOpened(db);
      DbAlias.deleteAll(path, alias);
    } catch (RocksDBException e) {
      config.close();
      throw DbDirectory.toOpenException(directory, e);
    } catch (RuntimeException e) {
      config.close();
      throw e;
    }
    RocksEngine engine = new RocksEngine(directory, db, config, handles, failureLatch);
    try {
      db.disableFileDeletions(); // a compaction may already be running
      DbDirectory.checkBlobFilesExist(db, directory);
      db.enableFileDeletions();
      return engine;
    } catch (RocksDBException e) {
      engine.close();
      throw DbDirectory.toOpenException(directory, e);
    } catch (RuntimeException e) {
      engine.close();
      throw e;
    }
  }

  private StorageException reportFailure(StorageException failure) {
    return failureLatch.report(failure, location);
  }

  private StorageException reportFailure(String action, RocksDBException cause) {
    return reportFailure(StorageException.of(action, cause));
  }

  /// This is polled because RocksJava's event listener cannot represent every background error,
  /// including a failed flush with the WAL disabled.
  @Override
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

  @Override
  public byte @Nullable [] get(ColumnFamily columnFamily, byte[] key) {
    try {
      return db.get(handle(columnFamily), key);
    } catch (RocksDBException e) {
      throw reportFailure("read", e);
    }
  }

  @Override
  public DbCursor scan(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end) {
    return scan(columnFamily, from, end, new ReadOptions());
  }

  /// The cursor takes ownership of `options`.
  private DbCursor scan(
      ColumnFamily columnFamily, byte[] from, byte @Nullable [] end, ReadOptions options) {
    return RocksCursor.open(db, handle(columnFamily), from, end, options, this::reportFailure);
  }

  @Override
  public RowCursor seekToLast(ColumnFamily columnFamily, byte[] from, byte[] end) {
    Slice lowerBound = new Slice(from);
    Slice upperBound = new Slice(end);
    ReadOptions options =
        new ReadOptions().setIterateLowerBound(lowerBound).setIterateUpperBound(upperBound);
    RocksIterator iterator = db.newIterator(handle(columnFamily), options);
    iterator.seekToLast();
    return new RocksCursor(iterator, options, this::reportFailure, lowerBound, upperBound);
  }

  @Override
  public Snapshot newSnapshot() {
    return new RocksSnapshot();
  }

  /// Returns the block cache usage in bytes, including memtables.
  long cachedBytes() {
    return config.cachedBytes();
  }

  private ColumnFamilyHandle handle(ColumnFamily columnFamily) {
    return requireNonNull(families.get(columnFamily));
  }

  @Override
  public Batch newBatch() {
    return new RocksBatch();
  }

  @Override
  public void write(Batch batch) {
    try {
      db.write(writeOptions, ((RocksBatch) batch).batch);
    } catch (RocksDBException e) {
      throw reportFailure("write", e);
    }
  }

  @Override
  public void flush() {
    try (FlushOptions options = new FlushOptions().setWaitForFlush(true)) {
      checkNotDisplaced();
      db.flush(options, handles);
    } catch (RocksDBException e) {
      throw reportFailure("flush", e);
    }
  }

  @Override
  public FlushGate flushGate() {
    return config.flushGate();
  }

  @Override
  public void dropFiles(ColumnFamily columnFamily, byte[] from, byte[] end) {
    try {
      db.deleteFilesInRanges(handle(columnFamily), List.of(from, end), false);
    } catch (RocksDBException e) {
      throw reportFailure("drop files", e);
    }
  }

  @Override
  public void dropUnreferencedValues() {
    BlobGarbageCollector.dropUnreferencedFiles(this);
  }

  @Override
  public void dropStagedChunks() {
    if (property(ColumnFamily.STAGING, "rocksdb.live-sst-files-size") == 0) {
      return;
    }
    try (RowCursor chunks = scan(ColumnFamily.STAGING, new byte[0], null)) {
      if (chunks.isValid()) {
        return;
      }
    }
    compact(ColumnFamily.STAGING);
  }

  @Override
  public boolean collectGarbage() {
    return BlobGarbageCollector.step(this);
  }

  @Override
  public long bytesToRewrite(Scope scope) {
    long requiredBytes = DiskBudget.REWRITE_RESERVE_BYTES;
    if (scope == Scope.ALL) {
      requiredBytes += property(ColumnFamily.VALUE, "rocksdb.total-blob-file-size");
    }
    for (ColumnFamily columnFamily : ColumnFamily.values()) {
      if (scope == Scope.ALL || columnFamily != ColumnFamily.HISTORY) {
        requiredBytes += property(columnFamily, "rocksdb.total-sst-files-size");
      }
      requiredBytes += property(columnFamily, "rocksdb.cur-size-all-mem-tables");
    }
    return requiredBytes;
  }

  @Override
  public void compactKeys() {
    for (ColumnFamily columnFamily : ColumnFamily.values()) {
      if (columnFamily != ColumnFamily.HISTORY) {
        compact(columnFamily);
      }
    }
  }

  @Override
  public void compactAll() {
    compactKeys();
    compact(ColumnFamily.HISTORY);
    BlobGarbageCollector.collectAll(this);
  }

  @Override
  public void shrink(long revision, long reserveBytes) {
    byte[] first = KeyLayout.historyKey(0, 0);
    byte[] start = KeyLayout.historyKey(revision, 0);
    if (isWorthRewriting(
        historyBytes(first, start),
        historyBytes(start, KeyLayout.historyKey(Long.MAX_VALUE, 0)),
        reserveBytes)) {
      try (Batch batch = newBatch()) {
        batch.deleteRange(ColumnFamily.HISTORY, first, start);
        write(batch);
      }
      compact(ColumnFamily.HISTORY);
    }
    for (ColumnFamily family : List.of(ColumnFamily.RETIRED, ColumnFamily.VALUE)) {
      if (property(family, "rocksdb.live-sst-files-size") <= usableDiskBytes() - reserveBytes) {
        compact(family);
      }
    }
    long garbageBytes = BlobGarbageCollector.garbageBytes(this);
    long blobBytes = property(ColumnFamily.VALUE, "rocksdb.live-blob-file-size");
    if (isWorthRewriting(garbageBytes, blobBytes - garbageBytes, reserveBytes)) {
      BlobGarbageCollector.relocate(this, 1);
    }
  }

  private boolean isWorthRewriting(long obsoleteBytes, long keptBytes, long reserveBytes) {
    return obsoleteBytes > keptBytes / MIN_SAVING_DIVISOR
        && keptBytes <= usableDiskBytes() - reserveBytes;
  }

  /// Estimates how much of the history's files holds `[from, end)`.
  private long historyBytes(byte[] from, byte[] end) {
    try (Slice lower = new Slice(from);
        Slice upper = new Slice(end)) {
      return db.getApproximateSizes(
              handle(ColumnFamily.HISTORY),
              List.of(new Range(lower, upper)),
              SizeApproximationFlag.INCLUDE_FILES)[0];
    }
  }

  /// Unlike [#compact], this also rewrites the bottommost files that appear while it runs. They can
  /// come from an earlier compaction, which has kept rows for snapshots that are closed by now.
  @Override
  public void replaceAllFiles() {
    flush();
    for (ColumnFamily columnFamily : ColumnFamily.values()) {
      compact(handle(columnFamily), BottommostLevelCompaction.kForce);
    }
    BlobGarbageCollector.relocate(this, 1);
    rollManifest();
  }

  /// Makes RocksDB start a new manifest, because the current one has the first and last key of
  /// every file that was written since it began. RocksDB does that only when the manifest has grown
  /// enough, and RocksJava cannot change the limit of an open database. So this pads the manifest,
  /// by flushing and compacting the tombstone of a long key in the unused default column family.
  private void rollManifest() {
    Set<String> manifests = liveFiles();
    manifests.removeIf(name -> !name.startsWith("MANIFEST-"));
    ColumnFamilyHandle unused = handles.getFirst();
    for (int round = 0; round < MAX_PADDING_ROUNDS && liveFiles().containsAll(manifests); round++) {
      try {
        db.delete(unused, writeOptions, new byte[PADDING_KEY_BYTES]);
      } catch (RocksDBException e) {
        throw reportFailure("write", e);
      }
      compact(unused, BottommostLevelCompaction.kForce);
    }
  }

  @Override
  public Set<String> liveFiles() {
    try {
      return dataFiles(
          db.getLiveFiles(/* flushMemtable= */ false).files.stream()
              .map(name -> name.substring(1))); // strip the leading slash
    } catch (RocksDBException e) {
      throw reportFailure("list files", e);
    }
  }

  @Override
  public Set<String> storedFiles() {
    try {
      // A listing can miss a file that is renamed meanwhile, but that happens only once to each.
      List<Path> files = new ArrayList<>(FileOperations.list(location));
      files.addAll(FileOperations.list(location));
      return dataFiles(files.stream().map(file -> String.valueOf(file.getFileName())));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// A file that is waiting for its deletion keeps its original name.
  private static Set<String> dataFiles(Stream<String> names) {
    return names
        .map(DATA_FILE::matcher)
        .filter(Matcher::matches)
        .map(name -> name.group(1))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  @Override
  public long writeSequence() {
    return db.getLatestSequenceNumber();
  }

  /// The property is 0 without any snapshot.
  @Override
  public boolean hasSnapshotBefore(long sequence) {
    return property(ColumnFamily.META, "rocksdb.num-snapshots") > 0
        && property(ColumnFamily.META, "rocksdb.oldest-snapshot-sequence") < sequence;
  }

  /// Rewrites all SST files of a column family, including those at the bottommost level.
  void compact(ColumnFamily columnFamily) {
    compact(handle(columnFamily), BottommostLevelCompaction.kForceOptimized);
  }

  private void compact(ColumnFamilyHandle family, BottommostLevelCompaction bottommost) {
    try (CompactRangeOptions options = new CompactRangeOptions()) {
      options.setBottommostLevelCompaction(bottommost);
      checkNotDisplaced();
      db.compactRange(family, null, null, options);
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

  @Override
  public void checkpoint(Path directory) {
    try (Checkpoint checkpoint = Checkpoint.create(db);
        NativePath parent = NativePath.open(directory.resolveSibling(""))) {
      checkNotDisplaced();
      checkpoint.createCheckpoint(parent.path().resolve(directory.getFileName()).toString());
      PrivateFiles.restrict(directory);
    } catch (RocksDBException e) {
      throw StorageException.of("checkpoint", e);
    } catch (IOException e) {
      throw DbDirectory.toUnreadableException(directory, e);
    }
  }

  @Override
  public long fileBytes() {
    long bytes = property(ColumnFamily.VALUE, "rocksdb.total-blob-file-size");
    for (ColumnFamily columnFamily : ColumnFamily.values()) {
      bytes += property(columnFamily, "rocksdb.total-sst-files-size");
    }
    return bytes;
  }

  @Override
  public long usableDiskBytes() {
    return FileOperations.usableBytes(location);
  }

  /// Returns the number of blob files in the current version.
  long blobFileCount() {
    return property(ColumnFamily.VALUE, "rocksdb.num-blob-files");
  }

  /// Returns the sizes of the first `limit` blob files of the current version, oldest first.
  List<Long> oldestBlobFileSizes(int limit) {
    return liveFiles().stream()
        .filter(name -> name.endsWith(".blob"))
        .sorted(Comparator.comparingInt(String::length)) // a number can outgrow its six digits
        .limit(limit)
        .map(name -> location.resolve(name).toFile().length()) // 0 if it has just been deleted
        .toList();
  }

  long property(ColumnFamily columnFamily, String name) {
    try {
      return db.getLongProperty(handle(columnFamily), name);
    } catch (RocksDBException e) {
      throw reportFailure("read " + name, e);
    }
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

  @Override
  public void close() {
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

  private final class RocksBatch implements Batch {
    final WriteBatch batch = new WriteBatch();

    @Override
    public void put(ColumnFamily columnFamily, byte[] key, byte[] value) {
      try {
        batch.put(handle(columnFamily), key, value);
      } catch (RocksDBException e) {
        throw reportFailure("build write batch", e);
      }
    }

    @Override
    public void delete(ColumnFamily columnFamily, byte[] key) {
      try {
        batch.delete(handle(columnFamily), key);
      } catch (RocksDBException e) {
        throw reportFailure("build write batch", e);
      }
    }

    @Override
    public void deleteRange(ColumnFamily columnFamily, byte[] from, byte[] end) {
      try {
        batch.deleteRange(handle(columnFamily), from, end);
      } catch (RocksDBException e) {
        throw reportFailure("build write batch", e);
      }
    }

    @Override
    public long sizeBytes() {
      return batch.getDataSize();
    }

    @Override
    public void clear() {
      batch.clear();
    }

    @Override
    public void close() {
      batch.close();
    }
  }

  private final class RocksSnapshot implements Snapshot {
    private final org.rocksdb.Snapshot snapshot = db.getSnapshot();
    private final ReadOptions readOptions = new ReadOptions().setSnapshot(snapshot);
    private final ReadOptions valueOptions = RocksDbConfig.newValueOptions().setSnapshot(snapshot);
    private final ReadOptions cacheOnlyOptions =
        new ReadOptions(readOptions).setReadTier(ReadTier.BLOCK_CACHE_TIER);

    private ReadOptions optionsFor(ColumnFamily columnFamily, ReadLimit.Tier tier) {
      return switch (tier) {
        case MEMORY -> cacheOnlyOptions;
        case DISK -> columnFamily == ColumnFamily.VALUE ? valueOptions : readOptions;
      };
    }

    @Override
    public byte @Nullable [] get(ColumnFamily columnFamily, byte[] key, ReadLimit.Tier tier) {
      if (columnFamily == ColumnFamily.VALUE && tier == ReadLimit.Tier.MEMORY) {
        return getUnflushedValue(key);
      }
      try {
        return db.get(handle(columnFamily), optionsFor(columnFamily, tier), key);
      } catch (RocksDBException e) {
        ReadLimit.throwIfExceeded(e);
        throw reportFailure("read", e);
      }
    }

    /// Most large values are in blob files. A `get` would report that with an exception, which
    /// costs more than reading the value.
    private byte[] getUnflushedValue(byte[] key) {
      Holder<byte[]> value = new Holder<>();
      if (!db.keyMayExist(handle(ColumnFamily.VALUE), readOptions, key, value)
          || value.getValue() == null
          || value.getValue().length == 0) {
        throw new ReadLimit.ExceededException(); // the retry also reports any error
      }
      return value.getValue();
    }

    /// RocksJava reports a key that cannot be read as missing, so such a key is read again by
    /// itself.
    @Override
    public List<byte @Nullable []> getAll(ColumnFamily columnFamily, List<byte[]> keys) {
      List<byte @Nullable []> values;
      try {
        values =
            new ArrayList<>(
                db.multiGetAsList(
                    optionsFor(columnFamily, ReadLimit.Tier.DISK),
                    Collections.nCopies(keys.size(), handle(columnFamily)),
                    keys));
      } catch (RocksDBException e) {
        throw reportFailure("read", e);
      }
      for (int i = 0; i < keys.size(); i++) {
        if (values.get(i) == null) {
          values.set(i, get(columnFamily, keys.get(i), ReadLimit.Tier.DISK));
        }
      }
      return values;
    }

    @Override
    public DbCursor scan(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end) {
      return RocksEngine.this.scan(columnFamily, from, end, new ReadOptions(readOptions));
    }

    @Override
    public DbCursor scan(
        ColumnFamily columnFamily, byte[] from, byte @Nullable [] end, ReadLimit limit) {
      ReadOptions options =
          new ReadOptions(optionsFor(columnFamily, limit.tier()))
              .setMaxSkippableInternalKeys(limit.tombstonesPerRow());
      return RocksEngine.this.scan(columnFamily, from, end, options);
    }

    @Override
    public DbCursor scanWithoutCacheFill(
        ColumnFamily columnFamily, byte[] from, byte @Nullable [] end) {
      ReadOptions options = new ReadOptions(readOptions).setFillCache(false);
      return RocksEngine.this.scan(columnFamily, from, end, options);
    }

    @Override
    public void close() {
      readOptions.close();
      valueOptions.close();
      cacheOnlyOptions.close();
      db.releaseSnapshot(snapshot);
    }
  }
}
