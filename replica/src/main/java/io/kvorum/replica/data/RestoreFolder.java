package io.kvorum.replica.data;

import io.kvorum.raft.log.PrivateFiles;
import io.kvorum.raft.snapshot.SnapshotFolder;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/// The place where a restore creates the files of a member. They get their final name with a single
/// rename, when they are complete, so no member ever starts with a part of a backup (decision 33).
///
/// ```
/// <data-dir>/restoring/LOCK       locked while the restore runs
/// <data-dir>/restoring/mark       a random text
/// <data-dir>/restoring/new/       a data directory, whose `member` is moved to <data-dir>
/// <wal-dir>/restoring             the same text: the log directory belongs to this restore
/// ```
///
/// Closing it deletes what is not complete. After a kill, the next restore does that.
public final class RestoreFolder implements AutoCloseable {
  static final String NAME = "restoring";

  private static final String MARK = "mark";

  private final Path dataDirectory;
  private final Optional<Path> logDirectory;
  private final FileChannel lock;
  private final boolean isNew;
  private boolean isComplete;

  private RestoreFolder(
      Path dataDirectory, Optional<Path> logDirectory, FileChannel lock, boolean isNew) {
    this.dataDirectory = dataDirectory;
    this.logDirectory = logDirectory;
    this.lock = lock;
    this.isNew = isNew;
  }

  /// Prepares a data directory, which must be empty or missing, and deletes what an interrupted
  /// restore has left there.
  ///
  /// @param logDirectory the directory of the log, if it is not inside the data directory
  /// @throws DataFailure if a directory is in use; the message is etcd's
  public static RestoreFolder open(Path dataDirectory, Optional<Path> logDirectory)
      throws IOException, DataFailure {
    Path folder = dataDirectory.resolve(NAME);
    boolean isNew = !Files.exists(dataDirectory);
    if (!isNew && !contains(dataDirectory, List.of(NAME))) {
      throw new DataFailure("data-dir \"" + dataDirectory + "\" not empty or could not be read");
    }
    if (logDirectory.isPresent() && !isFree(logDirectory.get(), folder)) {
      throw new DataFailure("wal-dir \"" + logDirectory.get() + "\" exists");
    }
    PrivateFiles.createDirectories(folder);
    RestoreFolder opened =
        new RestoreFolder(
            dataDirectory, logDirectory, DataDirectory.lock(folder.resolve("LOCK")), isNew);
    try {
      opened.deleteFiles();
      PrivateFiles.writeString(folder.resolve(MARK), UUID.randomUUID().toString());
      return opened;
    } catch (Throwable failure) {
      opened.close();
      throw failure;
    }
  }

  /// Whether a directory has no entries but these and `lost+found`.
  private static boolean contains(Path directory, List<String> names) {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries
          .filter(entry -> !entry.endsWith(DataDirectory.LOST_AND_FOUND))
          .allMatch(entry -> names.contains(String.valueOf(entry.getFileName())));
    } catch (IOException e) {
      return false;
    }
  }

  /// Whether a log directory is missing or empty, or was left by the restore that this folder is
  /// from.
  private static boolean isFree(Path logDirectory, Path folder) throws IOException {
    Path mark = folder.resolve(MARK);
    Path copy = logDirectory.resolve(NAME);
    return !Files.exists(logDirectory)
        || contains(logDirectory, List.of(DataDirectory.ETCD_GUARD))
        || (Files.exists(mark)
            && Files.exists(copy)
            && Files.readString(mark).equals(Files.readString(copy)));
  }

  /// The data directory that the restore has to fill.
  public Path unfinished() {
    return dataDirectory.resolve(NAME).resolve("new");
  }

  /// Marks the new log directory as a part of this restore. Call it before anything else is written
  /// there.
  public void claimLog() throws IOException {
    if (logDirectory.isPresent()) {
      Files.copy(dataDirectory.resolve(NAME).resolve(MARK), logDirectory.get().resolve(NAME));
    }
  }

  /// Puts the complete and durable member into its place. From now on it can start.
  public void complete() throws IOException {
    Files.move(
        unfinished().resolve(DataDirectory.MEMBER),
        dataDirectory.resolve(DataDirectory.MEMBER),
        StandardCopyOption.ATOMIC_MOVE);
    DataDirectory.syncDirectory(dataDirectory);
    isComplete = true;
  }

  private void deleteFiles() throws IOException {
    SnapshotFolder.deleteTree(unfinished());
    if (logDirectory.isPresent()) {
      DataDirectory.clear(logDirectory.get());
    }
  }

  @Override
  public void close() throws IOException {
    try (lock) {
      if (isComplete) {
        if (logDirectory.isPresent()) {
          Files.deleteIfExists(logDirectory.get().resolve(NAME));
        }
      } else {
        deleteFiles();
      }
      SnapshotFolder.deleteTree(dataDirectory.resolve(NAME));
      if (isNew && !isComplete) {
        Files.deleteIfExists(dataDirectory);
      }
    }
  }
}
