package io.kvorum.e2e;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// Simulates a power failure after a process has been killed: any 512-byte sector that was written
/// but not synced may be lost. `syncjournal.c` records the writes and syncs that identify those
/// sectors.
///
/// If a file has grown since its last sync, any prefix of the appended data may survive, as on a
/// journaling file system in ordered mode. Each overwritten sector either survives or is lost. A
/// lost sector reverts to the contents that it had at the last sync.
public final class PowerFailure {
  private static final int SECTOR_BYTES = 512;

  private final Path library;
  private final Path journal;
  private final Path root;

  /// File sizes at process start. Data up to these sizes counts as synced.
  private Map<String, Long> sizesAtStart = Map.of();

  private PowerFailure(Path library, Path journal, Path root) {
    this.library = library;
    this.journal = journal;
    this.root = root;
  }

  /// Sets up the simulation for the files under `root`, compiling the library into `workDirectory`.
  public static PowerFailure prepare(Path compiler, Path workDirectory, Path root)
      throws IOException {
    return new PowerFailure(
        CLibrary.compile(compiler, "syncjournal", workDirectory),
        workDirectory.resolve("sync.journal"),
        root);
  }

  /// Returns the environment to start the process with. Also resets the journal, so everything that
  /// earlier processes wrote counts as synced.
  public Map<String, String> environment() throws IOException {
    Files.write(journal, new byte[0]);
    Files.write(undoFile(), new byte[0]);
    sizesAtStart = sizes();
    return Map.of(
        "LD_PRELOAD", library.toString(),
        "SYNC_JOURNAL", journal.toString(),
        "SYNC_UNDO", undoFile().toString(),
        "SYNC_ROOT", root.toRealPath().toString());
  }

  /// Discards a random subset of the unsynced data, and returns how much was lost.
  public DataLoss simulate(RandomGenerator random) throws IOException {
    Map<String, FileState> files = replayJournal();
    long sectors = 0;
    long truncated = 0;
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path path : paths.filter(Files::isRegularFile).sorted().toList()) {
        FileState file = files.get(fileId(path));
        if (file != null) {
          DataLoss dataLoss = simulate(path, file, random);
          sectors += dataLoss.sectors();
          truncated += dataLoss.truncatedBytes();
        }
      }
    }
    return new DataLoss(sectors, truncated);
  }

  /// The data lost in a power failure.
  ///
  /// @param sectors the number of overwritten sectors that were lost
  /// @param truncatedBytes the total number of bytes truncated from files
  public record DataLoss(long sectors, long truncatedBytes) {}

  private DataLoss simulate(Path path, FileState file, RandomGenerator random) throws IOException {
    long sectors;
    long truncated = 0;
    boolean loseAll = random.nextBoolean();
    try (RandomAccessFile content = new RandomAccessFile(path.toFile(), "rw");
        RandomAccessFile undo = new RandomAccessFile(undoFile().toFile(), "r")) {
      long size = content.length();
      if (size > file.syncedSize) {
        long newSize = loseAll ? file.syncedSize : random.nextLong(file.syncedSize, size + 1);
        truncated = size - newSize;
        content.setLength(newSize);
      }
      Map<Long, Boolean> isLost = new HashMap<>();
      for (Overwrite overwrite : file.overwrites.reversed()) {
        long end = Math.min(overwrite.end(), Math.min(file.syncedSize, content.length()));
        for (long offset = overwrite.start(); offset < end; offset = sectorEnd(offset)) {
          if (isLost.computeIfAbsent(sectorEnd(offset), _ -> loseAll || random.nextBoolean())) {
            byte[] old = new byte[(int) (Math.min(sectorEnd(offset), end) - offset)];
            undo.seek(overwrite.undoOffset() + offset - overwrite.start());
            undo.readFully(old);
            content.seek(offset);
            content.write(old);
          }
        }
      }
      sectors = isLost.values().stream().filter(lost -> lost).count();
    }
    return new DataLoss(sectors, truncated);
  }

  private static long sectorEnd(long offset) {
    return (offset / SECTOR_BYTES + 1) * SECTOR_BYTES;
  }

  private Path undoFile() {
    return journal.resolveSibling("sync.undo");
  }

  private static final class FileState {
    private final List<Overwrite> overwrites = new ArrayList<>();
    private long syncedSize;

    FileState(long syncedSize) {
      this.syncedSize = syncedSize;
    }
  }

  /// A range of a file, and where its previous contents are in the undo file.
  private record Overwrite(long start, long end, long undoOffset) {}

  private Map<String, FileState> replayJournal() throws IOException {
    Map<String, FileState> files = new TreeMap<>();
    try (Stream<String> lines = Files.lines(journal)) {
      lines.forEach(line -> {
        String[] fields = line.split(" ", -1);
        FileState file =
            files.computeIfAbsent(
                fields[1], name -> new FileState(sizesAtStart.getOrDefault(name, 0L)));
        long number = Long.parseLong(fields[2]);
        switch (fields[0]) {
          case "O" ->
              file.overwrites.add(
                  new Overwrite(
                      number, number + Long.parseLong(fields[3]), Long.parseLong(fields[4])));
          case "W" -> {} // the file may have grown
          case "S" -> {
            file.overwrites.clear();
            file.syncedSize = number;
          }
          case "T" -> file.syncedSize = Math.min(file.syncedSize, number);
          default -> throw new IllegalStateException(line);
        }
      });
    }
    return files;
  }

  private Map<String, Long> sizes() throws IOException {
    Map<String, Long> sizes = new HashMap<>();
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path path : paths.filter(Files::isRegularFile).toList()) {
        sizes.put(fileId(path), Files.size(path));
      }
    }
    return sizes;
  }

  private static String fileId(Path path) throws IOException {
    long inode = ((Number) Files.getAttribute(path, "unix:ino")).longValue();
    long creationNanos =
        ((FileTime) Files.getAttribute(path, "creationTime")).to(TimeUnit.NANOSECONDS);
    return inode + "-" + creationNanos;
  }
}
