package io.kvorum.simulation.machine;

import static java.util.Objects.requireNonNull;

import io.kvorum.mvcc.rocks.CheckpointView;
import io.kvorum.mvcc.rocks.FailureLatch;
import io.kvorum.mvcc.rocks.MemoryEngine;
import io.kvorum.mvcc.rocks.StorageEngine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A file system in memory that keeps only the promises of `fsync`.
///
/// Changes to directories reach the disk in order, as on a journaling file system, and syncing a
/// directory commits the journal up to its last change. File contents are lost sector by sector.
public final class SimulatedDisk extends FileSystem implements StorageEngine.Provider {
  private static final long CAPACITY_BYTES = 16L << 30;

  private final Scheduler scheduler = Scheduler.current();
  private final DiskProvider provider = new DiskProvider(this);
  private final Inode root;
  private final List<DirectoryChange> journal = new ArrayList<>();
  private final long normalSyncNanos = scheduler.logUniform(100_000, 10_000_000);
  private Supplier<MemoryEngine.Hooks> engineHooks = () -> MemoryEngine.Hooks.NONE;
  private long capacityBytes = CAPACITY_BYTES;
  private long freeBytes = CAPACITY_BYTES;
  private long extraSyncNanos;
  private OptionalLong fixedSyncNanos = OptionalLong.empty();
  private long syncs;
  private long readNanos;
  private boolean isHung;
  private boolean isLogHung;

  private record DirectoryChange(List<Inode> directories, Runnable undo) {}

  /// Creates an empty disk.
  public SimulatedDisk() {
    this(new Inode(/* isDirectory= */ true, 0));
  }

  private SimulatedDisk(Inode root) {
    this.root = root;
  }

  /// Returns a copy of the disk as it is now, like a volume snapshot.
  public SimulatedDisk copy() {
    return new SimulatedDisk(root.copy());
  }

  /// Returns a copy of this disk, with the files of `other` unpacked over its own.
  public SimulatedDisk overlaidWith(SimulatedDisk other) {
    SimulatedDisk result = copy();
    result.root.merge(other.root.copy());
    return result;
  }

  /// Durably replaces the contents of a file, without letting any other thread run.
  public void overwrite(Path file, byte[] contents) {
    Inode inode = requireNonNull(find(file));
    inode.truncate(0);
    inode.write(ByteBuffer.wrap(contents), 0);
    inode.sync();
  }

  /// Sets the source of the hooks for each database that is opened.
  public void setEngineHooks(Supplier<MemoryEngine.Hooks> hooks) {
    engineHooks = hooks;
  }

  /// Makes each sync take up to `nanos` longer.
  public void slowDown(long nanos) {
    extraSyncNanos = nanos;
  }

  /// Makes each sync take exactly `time`.
  public void fixSyncTime(Duration time) {
    fixedSyncNanos = OptionalLong.of(time.toNanos());
  }

  /// Returns how many syncs have begun.
  public long syncs() {
    return syncs;
  }

  /// Blocks all syncs until [#heal].
  public void hang() {
    isHung = true;
  }

  /// Blocks the syncs of the `log` thread until [#heal], as if the log had a volume of its own.
  public void hangLog() {
    isLogHung = true;
  }

  /// Makes one in four of the store's reads take up to `nanos`.
  public void slowDownReads(long nanos) {
    readNanos = nanos;
  }

  /// Takes the time of one of the store's reads.
  public void read() {
    if (readNanos > 0 && scheduler.chance(0.25)) {
      scheduler.sleep(1 + scheduler.random().nextLong(readNanos));
    }
  }

  /// Lets another program use all space but `bytes`.
  public void fillUntilFree(long bytes) {
    freeBytes = bytes;
  }

  /// Makes the disk so small that only `bytes` are free. A member's reserve shrinks with it.
  public void shrinkUntilFree(long bytes) {
    capacityBytes -= freeBytes - bytes;
    freeBytes = bytes;
  }

  public void heal() {
    extraSyncNanos = 0;
    readNanos = 0;
    isHung = false;
    isLogHung = false;
    freeBytes = capacityBytes;
  }

  void losePower() {
    int kept = scheduler.random().nextInt(journal.size() + 1);
    journal.subList(kept, journal.size()).reversed().forEach(change -> change.undo().run());
    journal.clear();
    root.loseUnsynced(scheduler, scheduler.random().nextInt(1, 4) / 3.0);
  }

  long capacityBytes() {
    return capacityBytes;
  }

  long freeBytes() {
    return freeBytes;
  }

  /// Accounts for a file that grows by `bytes`, which can be negative.
  void allocate(long bytes) throws IOException {
    if (bytes > freeBytes) {
      throw new IOException("No space left on device");
    }
    freeBytes -= bytes;
  }

  /// Lets other threads run, as any system call can. A killed process never gets past this.
  void enterKernel() {
    if (scheduler.chance(0.05) || !SimulatedProcess.current().isAlive()) {
      scheduler.sleep(1);
    }
  }

  void sync(Inode inode) {
    syncs++;
    scheduler.sleep(
        fixedSyncNanos.orElseGet(
            () -> 1 + scheduler.random().nextLong(normalSyncNanos + extraSyncNanos)));
    while (isHung || (isLogHung && Thread.currentThread().getName().equals("log"))) {
      scheduler.sleepMillis(100, 200);
    }
    inode.sync();
    for (int last = journal.size() - 1; last >= 0; last--) {
      if (journal.get(last).directories().contains(inode)) {
        journal.subList(0, last + 1).clear();
        break;
      }
    }
  }

  @Nullable Inode find(Path path) {
    Inode inode = root;
    for (String name : ((DiskPath) path).names()) {
      inode = inode == null ? null : inode.entries.get(name);
    }
    return inode;
  }

  Inode get(Path path) throws NoSuchFileException {
    Inode inode = find(path);
    if (inode == null) {
      throw new NoSuchFileException(path.toString());
    }
    return inode;
  }

  /// Atomically sets each of `paths` to the inode at the same position, or removes it for `null`.
  void link(List<Path> paths, @Nullable Inode... inodes) throws NoSuchFileException {
    List<Inode> directories = new ArrayList<>();
    for (Path path : paths) {
      directories.add(get(path.toAbsolutePath().resolve("..")));
    }
    List<Runnable> undos = new ArrayList<>();
    for (int i = 0; i < paths.size(); i++) {
      Inode directory = directories.get(i);
      String name = String.valueOf(paths.get(i).getFileName());
      Inode previous = directory.entries.get(name);
      set(directory, name, inodes[i]);
      undos.addFirst(() -> set(directory, name, previous));
    }
    journal.add(new DirectoryChange(directories, () -> undos.forEach(Runnable::run)));
  }

  private static void set(Inode directory, String name, @Nullable Inode inode) {
    if (inode == null) {
      directory.entries.remove(name);
    } else {
      directory.entries.put(name, inode);
    }
  }

  @Override
  public StorageEngine open(Path directory, FailureLatch failureLatch) {
    return MemoryEngine.open(directory, failureLatch, engineHooks.get());
  }

  @Override
  public CheckpointView openCheckpoint(Path directory) {
    return MemoryEngine.openCheckpoint(directory);
  }

  @Override
  public Path getPath(String first, String... more) {
    return new DiskPath(this, Path.of(first, more));
  }

  @Override
  public FileSystemProvider provider() {
    return provider;
  }

  @Override
  public String getSeparator() {
    return "/";
  }

  @Override
  public Iterable<Path> getRootDirectories() {
    return List.of(getPath("/"));
  }

  @Override
  public Set<String> supportedFileAttributeViews() {
    return Set.of("basic");
  }

  @Override
  public PathMatcher getPathMatcher(String pattern) {
    PathMatcher matcher = Path.of("").getFileSystem().getPathMatcher(pattern);
    return path -> matcher.matches(Path.of(path.toString()));
  }

  @Override
  public boolean isOpen() {
    return true;
  }

  @Override
  public boolean isReadOnly() {
    return false;
  }

  @Override
  public void close() {}

  @Override
  public Iterable<FileStore> getFileStores() {
    return List.of();
  }

  @Override
  public UserPrincipalLookupService getUserPrincipalLookupService() {
    throw notSimulated();
  }

  @Override
  public WatchService newWatchService() {
    throw notSimulated();
  }

  /// Fails the run, in case the caller catches the exception.
  static IllegalStateException notSimulated() {
    IllegalStateException failure = new IllegalStateException("this call is not simulated");
    Scheduler.current().fail(failure);
    return failure;
  }
}
