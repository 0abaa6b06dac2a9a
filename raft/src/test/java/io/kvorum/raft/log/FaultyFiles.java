package io.kvorum.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/// An in-memory directory with disk crash semantics. After a power loss, each unsynced sector and
/// directory entry independently survives or is lost. Operations can be made to fail, write short
/// or crash the process.
///
/// An instance represents one process lifetime, which ends with [#crash] or at a chosen step.
/// [#afterKill] and [#afterPowerLoss] return the files as the next process sees them.
public final class FaultyFiles implements LogFiles {
  static final int SECTOR_BYTES = 512;

  /// A file operation. A hook can throw to make it fail.
  public enum Operation {
    CREATE,
    WRITE,
    READ,
    FORCE,
    TRUNCATE,
    RENAME,
    DELETE,
    FORCE_DIRECTORY
  }

  /// Called before every operation.
  @FunctionalInterface
  public interface Hook {
    void before(Operation operation, String name) throws IOException;
  }

  /// Thrown by every operation after the crash.
  public static final class CrashedException extends IOException {
    CrashedException() {
      super("the process has crashed");
    }
  }

  private final NavigableMap<String, Inode> names;
  private final NavigableMap<String, Inode> durableNames;
  private final List<DirectoryChange> directoryChanges = new ArrayList<>();
  private Hook hook = (_, _) -> {};
  private long steps;
  private long crashAtStep = Long.MAX_VALUE;
  private boolean crashed;
  private boolean isLocked;
  private int maxWriteBytes = Integer.MAX_VALUE;
  private boolean ignoreSyncs;
  long usableBytes = Long.MAX_VALUE;

  public FaultyFiles() {
    this(new TreeMap<>(), new TreeMap<>());
  }

  private FaultyFiles(NavigableMap<String, Inode> names, NavigableMap<String, Inode> durableNames) {
    this.names = names;
    this.durableNames = durableNames;
  }

  public void setHook(Hook next) {
    hook = next;
  }

  /// Crashes at the n-th mutating operation from now, counting from 1.
  public void crashAtStep(long step) {
    crashAtStep = steps + step;
  }

  public void crash() {
    crashed = true;
  }

  public boolean hasCrashed() {
    return crashed;
  }

  long steps() {
    return steps;
  }

  /// Limits the bytes per write. Writes of a sector or more then end on a sector boundary, like
  /// short writes to the page cache.
  public void limitWriteSize(int bytes) {
    maxWriteBytes = bytes;
  }

  /// Sets the reported free space.
  public void setUsableBytes(long bytes) {
    usableBytes = bytes;
  }

  /// Makes subsequent syncs report success without persisting anything.
  public void ignoreSubsequentSyncs() {
    ignoreSyncs = true;
  }

  /// Returns the files after a process kill: all data is visible, but unsynced data is still not
  /// durable.
  public FaultyFiles afterKill() {
    crashed = true;
    FaultyFiles next = new FaultyFiles(names, durableNames);
    next.directoryChanges.addAll(directoryChanges);
    return next;
  }

  /// Returns the files after a power loss: all synced data and a random subset of the rest.
  public FaultyFiles afterPowerLoss(RandomGenerator random) {
    crashed = true;
    return copyAfterPowerLoss(random);
  }

  /// One possible result of [#afterPowerLoss]. The original remains usable.
  FaultyFiles copyAfterPowerLoss(RandomGenerator random) {
    TreeMap<String, Inode> left = new TreeMap<>(durableNames);
    for (DirectoryChange change : directoryChanges) {
      if (random.nextBoolean()) {
        change.applyTo(left);
      }
    }
    Map<Inode, Inode> copies = new LinkedHashMap<>();
    TreeMap<String, Inode> survivors = new TreeMap<>();
    left.forEach((name, inode) ->
        survivors.put(name, copies.computeIfAbsent(inode, it -> it.afterPowerLoss(random))));
    return new FaultyFiles(survivors, new TreeMap<>(survivors));
  }

  /// Returns a fully durable copy. The original remains usable.
  public FaultyFiles copy() {
    TreeMap<String, Inode> copies = new TreeMap<>();
    names.forEach((name, inode) -> copies.put(name, inode.durableCopy()));
    return new FaultyFiles(copies, new TreeMap<>(copies));
  }

  /// Returns a file's bytes for inspection or corruption. Changes are durable.
  public byte[] contents(String name) {
    Inode inode = names.get(name);
    if (inode == null) {
      throw new AssertionError("no file " + name + " among " + names.keySet());
    }
    inode.forceAll();
    return inode.bytes;
  }

  void put(String name, byte[] bytes) {
    Inode inode = new Inode();
    inode.bytes = bytes.clone();
    inode.forceAll();
    names.put(name, inode);
    durableNames.put(name, inode);
  }

  void remove(String name) {
    names.remove(name);
    durableNames.remove(name);
  }

  @Override
  public DirectoryLock lock(String name) throws IOException {
    if (isLocked) {
      throw new UnusableLogException(UnusableLogException.Reason.LOCKED, "locked");
    }
    isLocked = true;
    return () -> isLocked = false;
  }

  @Override
  public synchronized List<String> list() throws IOException {
    requireAlive();
    return List.copyOf(names.keySet());
  }

  @Override
  public synchronized LogFile create(String name) throws IOException {
    step(Operation.CREATE, name);
    if (names.containsKey(name)) {
      throw new FileAlreadyExistsException(name);
    }
    Inode inode = new Inode();
    change(entries -> entries.put(name, inode));
    return new OpenFile(name, inode);
  }

  @Override
  public synchronized LogFile open(String name) throws IOException {
    requireAlive();
    Inode inode = names.get(name);
    if (inode == null) {
      throw new NoSuchFileException(name);
    }
    return new OpenFile(name, inode);
  }

  @Override
  public LogFile openForRead(String name) throws IOException {
    return open(name);
  }

  @Override
  public synchronized void rename(String from, String to) throws IOException {
    step(Operation.RENAME, from);
    Inode inode = names.get(from);
    if (inode == null) {
      throw new NoSuchFileException(from);
    }
    change(entries -> {
      entries.remove(from);
      entries.put(to, inode);
    });
  }

  @Override
  public synchronized void delete(String name) throws IOException {
    step(Operation.DELETE, name);
    if (!names.containsKey(name)) {
      throw new NoSuchFileException(name);
    }
    change(entries -> entries.remove(name));
  }

  @Override
  public synchronized void forceDirectory() throws IOException {
    step(Operation.FORCE_DIRECTORY, "");
    durableNames.clear();
    durableNames.putAll(names);
    directoryChanges.clear();
  }

  @Override
  public long usableBytes() throws IOException {
    requireAlive();
    return usableBytes;
  }

  private void change(DirectoryChange change) {
    change.applyTo(names);
    directoryChanges.add(change);
  }

  private void step(Operation operation, String name) throws IOException {
    if (reachesCrash(operation, name)) {
      throw new CrashedException();
    }
  }

  private boolean reachesCrash(Operation operation, String name) throws IOException {
    requireAlive();
    hook.before(operation, name);
    steps++;
    crashed = steps >= crashAtStep;
    return crashed;
  }

  private void requireAlive() throws IOException {
    if (crashed) {
      throw new CrashedException();
    }
  }

  private interface DirectoryChange {
    void applyTo(NavigableMap<String, Inode> entries);
  }

  private final class OpenFile implements LogFile {
    private final String name;
    private final Inode inode;

    OpenFile(String name, Inode inode) {
      this.name = name;
      this.inode = inode;
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
      synchronized (FaultyFiles.this) {
        boolean crashes = reachesCrash(Operation.WRITE, name);
        int bytes = shortWriteLength(source.remaining(), position);
        byte[] data = new byte[crashes ? bytes / 2 : bytes]; // a crash tears the write
        source.get(data);
        inode.write(data, (int) position);
        if (crashes) {
          throw new CrashedException();
        }
        return bytes;
      }
    }

    private int shortWriteLength(int requested, long position) {
      if (requested <= maxWriteBytes || maxWriteBytes < SECTOR_BYTES) {
        return Math.min(requested, maxWriteBytes);
      }
      return maxWriteBytes - (int) ((position + maxWriteBytes) % SECTOR_BYTES);
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      synchronized (FaultyFiles.this) {
        requireAlive();
        hook.before(Operation.READ, name);
        if (position >= inode.bytes.length) {
          return -1;
        }
        int bytes = Math.min(target.remaining(), inode.bytes.length - (int) position);
        target.put(inode.bytes, (int) position, bytes);
        return bytes;
      }
    }

    @Override
    public void forceData() throws IOException {
      synchronized (FaultyFiles.this) {
        step(Operation.FORCE, name);
        if (!ignoreSyncs) {
          inode.forceData();
        }
      }
    }

    @Override
    public void forceAll() throws IOException {
      synchronized (FaultyFiles.this) {
        step(Operation.FORCE, name);
        if (!ignoreSyncs) {
          inode.forceAll();
        }
      }
    }

    @Override
    public long size() throws IOException {
      requireAlive();
      return inode.bytes.length;
    }

    @Override
    public void truncate(long size) throws IOException {
      synchronized (FaultyFiles.this) {
        step(Operation.TRUNCATE, name);
        inode.truncate((int) size);
      }
    }

    @Override
    public void close() {}
  }

  /// A file's page cache contents and its possible on-disk contents.
  private static final class Inode {
    private byte[] bytes = new byte[0];
    private int durableBytes;

    /// The possible on-disk contents of each dirty sector: the synced bytes and the result of each
    /// later write.
    private final TreeMap<Integer, List<byte[]>> versions = new TreeMap<>();

    void write(byte[] data, int position) {
      int end = position + data.length;
      for (int sector = position / SECTOR_BYTES; sector * SECTOR_BYTES < end; sector++) {
        versions.computeIfAbsent(sector, this::asList);
      }
      if (end > bytes.length) {
        bytes = Arrays.copyOf(bytes, end);
      }
      System.arraycopy(data, 0, bytes, position, data.length);
      for (int sector = position / SECTOR_BYTES; sector * SECTOR_BYTES < end; sector++) {
        versions.computeIfAbsent(sector, this::asList).add(sector(sector));
      }
    }

    void truncate(int size) {
      bytes = Arrays.copyOf(bytes, size);
    }

    void forceData() {
      versions.clear();
      durableBytes = Math.max(durableBytes, bytes.length);
    }

    void forceAll() {
      versions.clear();
      durableBytes = bytes.length;
    }

    Inode durableCopy() {
      Inode copy = new Inode();
      copy.bytes = bytes.clone();
      copy.durableBytes = bytes.length;
      return copy;
    }

    Inode afterPowerLoss(RandomGenerator random) {
      Inode left = new Inode();
      int size = random.nextBoolean() ? durableBytes : bytes.length;
      left.bytes = Arrays.copyOf(bytes, size);
      for (Map.Entry<Integer, List<byte[]>> written : versions.entrySet()) {
        List<byte[]> choices = written.getValue();
        // Pick the first or last version half the time, so that whole writes are often lost or
        // kept.
        int choice =
            random.nextBoolean()
                ? (random.nextBoolean() ? 0 : choices.size() - 1)
                : random.nextInt(choices.size());
        byte[] chosen = choices.get(choice);
        int at = written.getKey() * SECTOR_BYTES;
        for (int i = 0; i < SECTOR_BYTES && at + i < size; i++) {
          left.bytes[at + i] = i < chosen.length ? chosen[i] : 0;
        }
      }
      left.durableBytes = size;
      return left;
    }

    private List<byte[]> asList(int sector) {
      List<byte[]> list = new ArrayList<>();
      list.add(sector(sector));
      return list;
    }

    private byte[] sector(int sector) {
      int from = sector * SECTOR_BYTES;
      return from >= bytes.length
          ? new byte[0]
          : Arrays.copyOfRange(bytes, from, Math.min(from + SECTOR_BYTES, bytes.length));
    }
  }
}
