package io.kvorum.replica.data;

import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/// The staging area for a restore. The member's files are moved into place with a single rename
/// once complete, so a member never starts from a partial restore (decision 18).
///
/// ```
/// <data-dir>/restoring/LOCK       held for the duration of the restore
/// <data-dir>/restoring/mark       a random ID
/// <data-dir>/restoring/new/       a data directory, whose `member` is moved to <data-dir>
/// <wal-dir>/restoring             the same ID, which ties the log directory to this restore
/// ```
///
/// Closing it deletes an incomplete restore. If the process is killed, the next restore cleans up.
public final class RestoreStagingArea implements AutoCloseable {
  static final String NAME = "restoring";

  private static final String MARKER = "mark";

  private final Path dataDirectory;
  private final Optional<Path> logDirectory;
  private final FileChannel lock;
  private final boolean isNew;
  private boolean isCommitted;

  private RestoreStagingArea(
      Path dataDirectory, Optional<Path> logDirectory, FileChannel lock, boolean isNew) {
    this.dataDirectory = dataDirectory;
    this.logDirectory = logDirectory;
    this.lock = lock;
    this.isNew = isNew;
  }

  /// Prepares a data directory, which must be empty or nonexistent, and cleans up after any
  /// interrupted restore.
  ///
  /// @param logDirectory the log directory, if it is outside the data directory
  /// @throws DataDirectoryException with etcd's message, if a directory is in use
  public static RestoreStagingArea open(Path dataDirectory, Optional<Path> logDirectory)
      throws IOException, DataDirectoryException {
    Path staging = dataDirectory.resolve(NAME);
    boolean isNew = !FileOperations.exists(dataDirectory);
    deleteIfUnused(dataDirectory.resolve(DataDirectory.MEMBER_DIRECTORY));
    if (!isNew && !containsOnly(dataDirectory, List.of(NAME))) {
      throw new DataDirectoryException(
          "data-dir \"" + dataDirectory + "\" not empty or could not be read");
    }
    if (logDirectory.isPresent() && !isAvailable(logDirectory.get(), staging)) {
      throw new DataDirectoryException("wal-dir \"" + logDirectory.get() + "\" exists");
    }
    PrivateFiles.createDirectoriesDurably(staging);
    RestoreStagingArea stagingArea =
        new RestoreStagingArea(
            dataDirectory, logDirectory, LockFiles.lock(staging.resolve("LOCK")), isNew);
    try {
      stagingArea.deleteFiles();
      PrivateFiles.writeDurably(staging.resolve(MARKER), UUID.randomUUID().toString());
      return stagingArea;
    } catch (Throwable failure) {
      stagingArea.close();
      throw failure;
    }
  }

  /// Deletes what a member leaves when it refuses to start on an empty volume. Nothing is deleted
  /// recursively, in case another volume is mounted meanwhile.
  private static void deleteIfUnused(Path member) throws IOException, DataDirectoryException {
    Path wal = member.resolve("wal");
    if (Files.isDirectory(member, LinkOption.NOFOLLOW_LINKS)
        && FileOperations.exists(member.resolve(DataDirectory.LOCK))
        && containsOnly(member, List.of(DataDirectory.LOCK, "wal"))
        && (!FileOperations.exists(wal) || containsOnly(wal, List.of()))) {
      FileChannel lock = LockFiles.lock(member.resolve(DataDirectory.LOCK));
      try (lock) {
        Files.deleteIfExists(wal);
        Files.delete(member.resolve(DataDirectory.LOCK));
      }
      Files.delete(member);
    }
  }

  /// Returns whether a directory contains nothing but `names` and `lost+found`.
  private static boolean containsOnly(Path directory, List<String> names) {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries
          .filter(entry -> !entry.endsWith(DataDirectory.LOST_AND_FOUND))
          .allMatch(entry -> names.contains(String.valueOf(entry.getFileName())));
    } catch (IOException e) {
      return false;
    }
  }

  /// Returns whether a log directory is missing, empty, or left over from the same restore as
  /// `staging`.
  private static boolean isAvailable(Path logDirectory, Path staging) throws IOException {
    Path marker = staging.resolve(MARKER);
    Path logMarker = logDirectory.resolve(NAME);
    if (FileOperations.exists(marker) && FileOperations.exists(logMarker)) {
      String mark = Files.readString(logMarker);
      return mark.isEmpty() // the restore was interrupted while it wrote the marker
          ? containsOnly(logDirectory, List.of(DataDirectory.ETCD_GUARD_FILE, NAME))
          : mark.equals(Files.readString(marker));
    }
    return !FileOperations.exists(logDirectory)
        || containsOnly(logDirectory, List.of(DataDirectory.ETCD_GUARD_FILE));
  }

  /// Returns the staged data directory for the restore to populate.
  public Path stagedDataDirectory() {
    return dataDirectory.resolve(NAME).resolve("new");
  }

  /// Marks the new log directory as belonging to this restore. Must be called before anything else
  /// is written to it.
  public void markLogDirectory() throws IOException {
    if (logDirectory.isPresent()) {
      String mark = Files.readString(dataDirectory.resolve(NAME).resolve(MARKER));
      PrivateFiles.writeDurably(logDirectory.get().resolve(NAME), mark);
    }
  }

  /// Moves the complete, durable member directory into place. The member can start after this.
  public void commit() throws IOException {
    FileOperations.renameDurably(
        stagedDataDirectory().resolve(DataDirectory.MEMBER_DIRECTORY),
        dataDirectory.resolve(DataDirectory.MEMBER_DIRECTORY));
    isCommitted = true;
  }

  private void deleteFiles() throws IOException {
    FileOperations.deleteTree(stagedDataDirectory());
    // Another volume may have been mounted there since the restore began.
    if (logDirectory.isPresent() && isAvailable(logDirectory.get(), dataDirectory.resolve(NAME))) {
      DataDirectory.clear(logDirectory.get());
    }
  }

  @Override
  public void close() throws IOException {
    try (lock) {
      if (isCommitted) {
        if (logDirectory.isPresent()) {
          Files.deleteIfExists(logDirectory.get().resolve(NAME));
        }
      } else {
        deleteFiles();
      }
      FileOperations.deleteTree(dataDirectory.resolve(NAME));
      if (isNew && !isCommitted) {
        Files.deleteIfExists(dataDirectory);
      }
    }
  }
}
