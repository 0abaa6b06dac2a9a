package io.kvorum.replica.data;

import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.log.LogFiles.DirectoryLock;
import io.kvorum.raft.log.SegmentedLog;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Quarantines a member's files, which leaves its data directory empty (decision 16).
///
/// The member directory and the log directory can be mount points, on different file systems, so
/// each one's contents move to a subdirectory of its own, `stale-N`. That takes many renames. The
/// subdirectory of the member directory is created first, as `stale-N.tmp`, and gets its final name
/// last, so whoever finds the temporary name after a crash finishes the job.
///
/// The caller must hold the data directory's lock.
public final class StaleFiles {
  private static final int MAX_COPIES = 3;
  private static final String PENDING_SUFFIX = ".tmp";
  private static final Pattern NAME = Pattern.compile("stale-([0-9]{1,18})(\\.tmp)?");
  private static final Set<String> LEFT_IN_PLACE =
      Set.of(
          DataDirectory.LOCK,
          DataDirectory.ETCD_GUARD_FILE,
          DataDirectory.ETCD_STAGING,
          DataDirectory.LOST_AND_FOUND,
          DataDirectory.REVERT_RECORD,
          MemberListFile.NAME);

  private final Path memberDirectory;
  private final Path wal;

  StaleFiles(Path memberDirectory, Path wal) {
    this.memberDirectory = memberDirectory;
    this.wal = wal;
  }

  /// Returns whether `entry` holds files that were quarantined.
  static boolean isQuarantined(Path entry) {
    return NAME.matcher(String.valueOf(entry.getFileName())).matches();
  }

  /// Returns what an operator has to do before any more files may be quarantined, if anything.
  public static Optional<String> findLimit(Path dataDirectory, Path wal) throws IOException {
    Path memberDirectory = dataDirectory.resolve(DataDirectory.MEMBER_DIRECTORY);
    int copies = new StaleFiles(memberDirectory, wal).numbers().size();
    return copies < MAX_COPIES
        ? Optional.empty()
        : Optional.of(
            "it keeps at most %d quarantined copies, and has %d; remove the oldest stale-N from both %s and %s"
                .formatted(MAX_COPIES, copies, memberDirectory, wal));
  }

  /// Returns the numbers of the copies of which any part is left.
  private NavigableSet<Long> numbers() throws IOException {
    NavigableSet<Long> numbers = new TreeSet<>();
    for (Path directory : List.of(memberDirectory, wal)) {
      for (Path entry : FileOperations.list(directory)) {
        Matcher name = NAME.matcher(String.valueOf(entry.getFileName()));
        if (name.matches()) {
          numbers.add(Long.parseLong(name.group(1)));
        }
      }
    }
    return numbers;
  }

  /// Durably quarantines the files, and returns the name of the subdirectories that hold them.
  String quarantine() throws IOException {
    NavigableSet<Long> numbers = numbers();
    String name = "stale-" + (numbers.isEmpty() ? 1 : numbers.last() + 1);
    moveAll(name);
    return name;
  }

  /// Finishes an interrupted [#quarantine], if there was one.
  void resume() throws IOException {
    for (Path entry : FileOperations.list(memberDirectory)) {
      String name = String.valueOf(entry.getFileName());
      if (isQuarantined(entry) && name.endsWith(PENDING_SUFFIX)) {
        moveAll(name.substring(0, name.length() - PENDING_SUFFIX.length()));
      }
    }
  }

  private void moveAll(String name) throws IOException {
    Path pending = memberDirectory.resolve(name + PENDING_SUFFIX);
    DirectoryLock logLock = SegmentedLog.lock(DirectoryFiles.openDirectory(wal));
    try (logLock) {
      moveContents(memberDirectory, pending);
      moveContents(wal, wal.resolve(name));
    }
    FileOperations.renameDurably(pending, memberDirectory.resolve(name));
  }

  private void moveContents(Path directory, Path target) throws IOException {
    PrivateFiles.createDirectories(target);
    FileOperations.syncDirectory(directory);
    boolean needsEtcdFiles =
        FileOperations.exists(memberDirectory.resolve(DataDirectory.ETCD_STAGING));
    for (Path entry : FileOperations.list(directory)) {
      String name = String.valueOf(entry.getFileName());
      boolean stays =
          LEFT_IN_PLACE.contains(name)
              || (needsEtcdFiles && name.equals(DataDirectory.ETCD_ORIGINALS));
      if (!stays && !isQuarantined(entry) && !containsLog(entry)) {
        Path destination = target.resolve(name);
        // Only an empty lock file can be there, unless the crash happened with another log volume.
        if (FileOperations.exists(destination) && Files.size(destination) > 0) {
          throw new FileAlreadyExistsException(destination.toString());
        }
        FileOperations.rename(entry, destination);
      }
    }
    FileOperations.syncDirectory(target);
    FileOperations.syncDirectory(directory);
  }

  private boolean containsLog(Path entry) throws IOException {
    return Files.isDirectory(entry) && wal.toRealPath().startsWith(entry.toRealPath());
  }
}
