package io.kvorum.mvcc.rocks;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.kvorum.common.DirectoryPin;
import io.kvorum.common.FileOperations;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.rocks.MemoryRows.Change;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// A [StorageEngine] without threads or native code, for the simulator (decision 24). The rows are
/// on the heap, and a flush saves the changes since the last one in a file:
///
/// ```
/// 000007.base    all rows; supersedes the files before it
/// 000008.delta   the changes of one flush
/// ```
///
/// It does everything that the contract permits and that a caller could overlook: unflushed writes
/// are lost, a flush can come early, and dropped rows vanish from snapshots.
public final class MemoryEngine implements StorageEngine {
  private static final int MAX_FILES = 8;

  private final Path directory;
  private final DirectoryPin pin;
  private final FailureLatch failureLatch;
  private final Hooks hooks;
  private final FlushGate flushGate;
  private final ReentrantLock fileLock = new ReentrantLock();
  private final List<Change> unflushed = new ArrayList<>(); // guarded by this
  private final List<Change> dropped = new CopyOnWriteArrayList<>();
  private final AtomicInteger openSnapshots = new AtomicInteger();
  private volatile MemoryRows rows;
  private volatile long fileBytes;
  private volatile boolean isClosed;
  private MemoryRows durableRows; // guarded by fileLock
  private long lastFileNumber; // guarded by fileLock

  /// Lets a test observe an engine, and decide what RocksDB decides by itself.
  public interface Hooks {
    Hooks NONE = new Hooks() {};

    /// Called when a database is opened.
    default void onOpen(FlushGate flushes) {}

    /// Called before each read and write. It may block.
    default void onAccess() {}

    /// Called before each read that may need the disk. It may block.
    default void onDiskRead() {}

    /// Called with the rows of a database that has been opened, and after each write.
    default void onRows(MemoryRows rows) {}

    /// Called after files have been dropped, with the rows that a crash would leave.
    default void onFilesDropped(MemoryRows durableRows) {}

    /// Returns whether a read can be served without the disk.
    default boolean isCached() {
      return true;
    }

    /// Returns whether to flush after a write.
    default boolean isMemtableFull() {
      return false;
    }
  }

  private MemoryEngine(Path directory, FailureLatch failureLatch, Hooks hooks, FlushGate flushGate)
      throws IOException {
    this.directory = directory;
    this.pin = new DirectoryPin(directory);
    this.failureLatch = failureLatch;
    this.hooks = hooks;
    this.flushGate = flushGate;
    hooks.onOpen(flushGate);
    this.rows = load(directory);
    this.durableRows = rows;
    long bytes = 0;
    for (Path file : liveFiles(directory)) {
      bytes += Files.size(file);
      lastFileNumber = Long.parseLong(file.getFileName().toString(), 0, 6, 10);
    }
    this.fileBytes = bytes;
    hooks.onRows(rows);
  }

  /// See [Provider#open].
  public static StorageEngine open(Path directory, FailureLatch failureLatch, Hooks hooks) {
    try {
      Files.createDirectories(directory);
      if (liveFiles(directory).isEmpty()) {
        writeFile(directory.resolve("000000.base"), MemoryRows.encode(List.of()));
      }
      return new MemoryEngine(directory, failureLatch, hooks, new FlushGate());
    } catch (IOException e) {
      throw DbDirectory.toUnreadableException(directory, e);
    }
  }

  /// See [Provider#openCheckpoint].
  public static MemoryRows openCheckpoint(Path directory) {
    try {
      return load(directory);
    } catch (IOException e) {
      throw DbDirectory.toUnreadableException(directory, e);
    }
  }

  private static MemoryRows load(Path directory) throws IOException {
    List<Path> files = liveFiles(directory);
    if (files.isEmpty()) {
      throw new IOException("no database found");
    }
    MemoryRows loaded = MemoryRows.EMPTY;
    for (Path file : files) {
      loaded = loaded.with(MemoryRows.decode(readVerified(file)));
    }
    return loaded;
  }

  private static byte[] readVerified(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    if (!MemoryRows.isIntact(bytes)) {
      throw new IOException(StorageException.corruption("checksum mismatch in %s", file));
    }
    return bytes;
  }

  /// Returns the last base file and the files after it.
  public static List<Path> liveFiles(Path directory) throws IOException {
    List<Path> files = new ArrayList<>();
    for (Path file : FileOperations.list(directory)) {
      if (file.toString().endsWith(".base")) {
        files.clear();
        files.add(file);
      } else if (file.toString().endsWith(".delta")) {
        files.add(file);
      }
    }
    return files;
  }

  private static void writeFile(Path file, byte[] bytes) throws IOException {
    Path temporary = file.resolveSibling("temporary");
    try (FileChannel channel = FileChannel.open(temporary, CREATE, TRUNCATE_EXISTING, WRITE)) {
      for (ByteBuffer buffer = ByteBuffer.wrap(bytes); buffer.hasRemaining(); ) {
        channel.write(buffer);
      }
      channel.force(true);
    }
    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    FileOperations.syncDirectory(file.resolve("..").normalize());
  }

  private MemoryRows access() {
    hooks.onAccess();
    Invariant.check(!isClosed, "%s is used after it was closed, which crashes RocksDB", directory);
    return rows;
  }

  @Override
  public byte @Nullable [] get(ColumnFamily columnFamily, byte[] key) {
    hooks.onDiskRead();
    return access().get(columnFamily, key);
  }

  @Override
  public DbCursor scan(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end) {
    return access().scan(columnFamily, from, end);
  }

  @Override
  public RowCursor seekToLast(ColumnFamily columnFamily, byte[] from, byte[] end) {
    DbCursor cursor = scan(columnFamily, from, end);
    if (cursor.isValid()) {
      cursor.seekToLast();
    }
    return cursor;
  }

  @Override
  public Snapshot newSnapshot() {
    return new MemorySnapshot();
  }

  @Override
  public Batch newBatch() {
    return new MemoryBatch();
  }

  @Override
  public void write(Batch batch) {
    var unused = access();
    List<Change> changes = ((MemoryBatch) batch).changes;
    synchronized (this) {
      rows = rows.with(changes);
      unflushed.addAll(changes);
    }
    hooks.onRows(rows);
    if (hooks.isMemtableFull()) {
      flush();
    }
  }

  private interface FileTask {
    void run() throws IOException;
  }

  private void withFiles(String action, FileTask task) {
    var unused = access();
    fileLock.lock();
    try {
      pin.check();
      task.run();
    } catch (IOException e) {
      throw failureLatch.report(StorageException.of(action, e), directory);
    } finally {
      fileLock.unlock();
    }
  }

  @Override
  public void flush() {
    withFiles("flush", this::flushLocked);
  }

  @Override
  public FlushGate flushGate() {
    return flushGate;
  }

  private void flushLocked() throws IOException {
    List<Change> changes;
    MemoryRows flushedRows;
    synchronized (this) {
      changes = List.copyOf(unflushed);
      flushedRows = rows;
    }
    if (!changes.isEmpty()) {
      if (!flushGate.await()) {
        throw new IOException("the log has stopped");
      }
      save(changes, flushedRows);
      synchronized (this) {
        unflushed.subList(0, changes.size()).clear();
      }
    }
  }

  private void save(List<Change> changes, MemoryRows result) throws IOException {
    if (liveFiles(directory).size() < MAX_FILES) {
      addFile("delta", changes);
    } else {
      merge(result);
    }
    durableRows = result;
  }

  private void addFile(String kind, List<Change> changes) throws IOException {
    byte[] bytes = MemoryRows.encode(changes);
    writeFile(directory.resolve("%06d.%s".formatted(++lastFileNumber, kind)), bytes);
    fileBytes = bytes.length + (kind.equals("base") ? 0 : fileBytes);
  }

  /// Like a compaction, this notices damage in the files that it replaces.
  private void merge(MemoryRows result) throws IOException {
    for (Path file : liveFiles(directory)) {
      var unused = readVerified(file);
    }
    addFile("base", result.toChanges());
    List<Path> live = liveFiles(directory);
    for (Path file : FileOperations.list(directory)) {
      if (!live.contains(file)) {
        Files.delete(file);
      }
    }
  }

  /// Every flushed row counts as a file of its own.
  @Override
  public void dropFiles(ColumnFamily columnFamily, byte[] from, byte[] end) {
    withFiles(
        "drop files",
        () -> {
          DbCursor flushed = durableRows.scan(columnFamily, from, end);
          if (flushed.isValid()) {
            flushed.seekToLast();
            Change drop = new Change(columnFamily, false, from, KeyLayout.successor(flushed.key()));
            save(List.of(drop), durableRows.with(List.of(drop)));
            synchronized (this) {
              rows = rows.with(List.of(drop));
              dropped.add(drop);
            }
            hooks.onFilesDropped(durableRows);
          }
        });
  }

  @Override
  public void dropUnreferencedValues() {}

  @Override
  public void dropStagedChunks() {}

  @Override
  public boolean collectGarbage() {
    return false;
  }

  @Override
  public long bytesToRewrite(Scope scope) {
    return fileBytes;
  }

  @Override
  public long usableDiskBytes() {
    return FileOperations.usableBytes(directory);
  }

  @Override
  public void shrink(long revision, long reserveBytes) {
    compactAll();
  }

  @Override
  public void compactKeys() {
    compactAll();
  }

  @Override
  public void compactAll() {
    withFiles(
        "rewrite files",
        () -> {
          flushLocked();
          merge(durableRows);
        });
  }

  @Override
  public void checkpoint(Path target) {
    var unused = access();
    fileLock.lock();
    try {
      flush();
      Files.createDirectory(target);
      for (Path file : liveFiles(directory)) {
        writeFile(target.resolve(file.getFileName()), Files.readAllBytes(file));
      }
    } catch (IOException e) {
      throw StorageException.of("checkpoint", e);
    } finally {
      fileLock.unlock();
    }
  }

  @Override
  public StorageEngine openSibling(Path sibling) {
    try {
      return new MemoryEngine(sibling, failureLatch, hooks, flushGate);
    } catch (IOException e) {
      throw DbDirectory.toUnreadableException(sibling, e);
    }
  }

  @Override
  public void checkBackgroundErrors() {}

  @Override
  public void replaceAllFiles() {
    compactAll();
  }

  /// No reader keeps a file of this engine, so there is nothing to track.
  @Override
  public Set<String> liveFiles() {
    return Set.of();
  }

  @Override
  public Set<String> storedFiles() {
    return Set.of();
  }

  @Override
  public long writeSequence() {
    return 0;
  }

  /// A snapshot keeps its rows on the heap.
  @Override
  public boolean hasSnapshotBefore(long sequence) {
    return false;
  }

  @Override
  public long fileBytes() {
    return fileBytes;
  }

  @Override
  public void close() {
    Invariant.check(openSnapshots.get() == 0, "%s is closed with open snapshots", directory);
    isClosed = true;
  }

  private static final class MemoryBatch implements Batch {
    final List<Change> changes = new ArrayList<>();
    private long sizeBytes;

    private void add(ColumnFamily columnFamily, boolean isPut, byte[] key, byte[] operand) {
      changes.add(new Change(columnFamily, isPut, key.clone(), operand.clone()));
      sizeBytes += key.length + operand.length;
    }

    @Override
    public void put(ColumnFamily columnFamily, byte[] key, byte[] value) {
      add(columnFamily, true, key, value);
    }

    @Override
    public void delete(ColumnFamily columnFamily, byte[] key) {
      deleteRange(columnFamily, key, KeyLayout.successor(key));
    }

    @Override
    public void deleteRange(ColumnFamily columnFamily, byte[] from, byte[] end) {
      add(columnFamily, false, from, end);
    }

    @Override
    public long sizeBytes() {
      return sizeBytes;
    }

    @Override
    public void clear() {
      changes.clear();
      sizeBytes = 0;
    }

    @Override
    public void close() {}
  }

  private final class MemorySnapshot implements Snapshot {
    private MemoryRows visible;
    private int appliedDrops;
    private boolean isReleased;

    MemorySnapshot() {
      openSnapshots.incrementAndGet();
      var unused = access();
      synchronized (MemoryEngine.this) {
        visible = rows;
        appliedDrops = dropped.size();
      }
    }

    private MemoryRows read(ReadLimit.Tier tier) {
      if (tier == ReadLimit.Tier.DISK) {
        hooks.onDiskRead();
      }
      var unused = access();
      if (tier == ReadLimit.Tier.MEMORY && !hooks.isCached()) {
        throw new ReadLimit.ExceededException();
      }
      synchronized (this) {
        Invariant.check(!isReleased, "a snapshot is used after it was released");
        while (appliedDrops < dropped.size()) {
          visible = visible.with(List.of(dropped.get(appliedDrops++)));
        }
        return visible;
      }
    }

    @Override
    public byte @Nullable [] get(ColumnFamily columnFamily, byte[] key, ReadLimit.Tier tier) {
      return read(tier).get(columnFamily, key);
    }

    @Override
    public DbCursor scan(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end) {
      return read(ReadLimit.Tier.DISK).scan(columnFamily, from, end);
    }

    @Override
    public DbCursor scan(
        ColumnFamily columnFamily, byte[] from, byte @Nullable [] end, ReadLimit limit) {
      return read(limit.tier()).scan(columnFamily, from, end);
    }

    @Override
    public DbCursor scanWithoutCacheFill(
        ColumnFamily columnFamily, byte[] from, byte @Nullable [] end) {
      return scan(columnFamily, from, end);
    }

    @Override
    public synchronized void close() {
      isReleased = true;
      openSnapshots.decrementAndGet();
    }
  }
}
