package io.kvorum.adoption;

import static io.kvorum.replica.data.DataDirectory.ETCD_GUARD_FILE;
import static io.kvorum.replica.data.DataDirectory.ETCD_ORIGINALS;

import com.google.protobuf.ByteString;
import io.kvorum.backup.BackupFile;
import io.kvorum.backup.CorruptBackupException;
import io.kvorum.backup.DigestPolicy;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.StoreIdentity;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/// The locations of etcd's files in a data directory, and the renames between them.
///
/// The files move through three stages, from left to right during an adoption, and back if it is
/// canceled. `WAL` is the log directory.
///
/// ```
/// in place      etcd disabled            originals retained
/// member/snap   member/importing/snap    member/etcd-original/snap
/// WAL/*         WAL/etcd-original/*      member/etcd-original/wal/*, if on the same file system
/// ```
///
/// Moving the files is not enough to disable etcd, which would start as a new member without them.
/// The log directory therefore gets a *guard*: an empty `*.wal` file whose name etcd cannot parse.
/// etcd refuses to start if that is the only such file.
///
/// `member` and the log directory are never renamed, because they can be mount points. Nothing is
/// created outside them, because recovery scripts delete only those before they restore.
///
/// @param wal the log directory
record EtcdDirectory(Path dataDirectory, Path wal) {
  private static final String SNAP = "snap";
  private static final String REPLACED = "snap.replaced-";

  Path member() {
    return dataDirectory.resolve(DataDirectory.MEMBER_DIRECTORY);
  }

  private Path staging() {
    return member().resolve(DataDirectory.ETCD_STAGING);
  }

  Path revertRecord() {
    return member().resolve(DataDirectory.REVERT_RECORD);
  }

  /// Returns the directory that has etcd's database.
  Path snap() throws IOException {
    return (isEtcdDisabled() ? staging() : member()).resolve(SNAP);
  }

  /// Returns whether [#disableEtcd] has started and [#retainOriginals] has not finished.
  boolean isImporting() throws IOException {
    return FileOperations.isDirectory(staging());
  }

  boolean isEtcdDisabled() throws IOException {
    return FileOperations.isDirectory(staging().resolve(SNAP));
  }

  boolean hasKvorumFiles() throws IOException {
    return FileOperations.exists(member().resolve(StoreIdentity.FILE_NAME))
        || FileOperations.exists(member().resolve("db"));
  }

  /// Returns whether any of etcd's files are in place.
  boolean hasEtcdFiles() throws IOException {
    return FileOperations.exists(member().resolve(SNAP).resolve("db"))
        || !walFilesIn(member().resolve("wal")).isEmpty()
        || !walFilesInPlace().isEmpty();
  }

  /// Throws if the directory has both Kvorum's files and an etcd WAL in place. Either server may
  /// then have run last, and have writes that the other lacks.
  void checkNotShared() throws IOException, DataDirectoryException {
    for (Path logDirectory : List.of(wal, member().resolve("wal"))) {
      if (!walFilesIn(logDirectory).isEmpty() && hasKvorumFiles()) {
        throw new DataDirectoryException(
            ("data directory %s has the files of both etcd and Kvorum, and each can have writes that the other lacks."
                    + " Nothing was changed. Stop etcd, and move %s to NEW/member/snap and %s to NEW/member/wal."
                    + " NEW then has etcd's data, and this directory has Kvorum's; start all members on the same kind")
                .formatted(dataDirectory, member().resolve(SNAP), logDirectory.resolve("0*.wal")));
      }
    }
  }

  List<Path> walFilesInPlace() throws IOException {
    return walFilesIn(wal);
  }

  private static List<Path> walFilesIn(Path directory) throws IOException {
    return FileOperations.isDirectory(directory)
        ? FileOperations.list(directory).stream().filter(EtcdWal::isWalFile).toList()
        : List.of();
  }

  /// Returns the files of etcd's WAL, whether [#disableEtcd] has moved none, some, or all of them.
  ///
  /// @throws IOException if there is no WAL, or if there are files of more than one
  List<Path> walFiles() throws IOException {
    Path defaultWal = member().resolve("wal");
    List<Path> moved = walFilesIn(wal.resolve(ETCD_ORIGINALS));
    List<Path> files = new ArrayList<>(walFilesInPlace());
    if (files.isEmpty() && moved.isEmpty()) {
      throw new IOException("no WAL found in " + wal + " (check --wal-dir)");
    }
    if (!walFilesIn(defaultWal).isEmpty() && !Files.isSameFile(defaultWal, wal)) {
      throw new IOException("both " + defaultWal + " and " + wal + " have a WAL");
    }
    if ((!moved.isEmpty() && !isImporting()) || (!files.isEmpty() && isEtcdDisabled())) {
      throw new IOException(wal.resolve(ETCD_ORIGINALS) + " is left from other data; move it away");
    }
    files.addAll(moved);
    return files;
  }

  /// Durably keeps etcd from starting. After a crash, it can be called again.
  ///
  /// The WAL files are moved oldest first. If etcd is started after a crash partway through, it
  /// finds the newest part of its log, as if it had purged the older files itself, or else it
  /// cannot start. It never runs on a log whose latest entries are missing.
  void disableEtcd() throws IOException {
    if (isEtcdDisabled()) {
      return;
    }
    createGuard(wal);
    createGuard(member().resolve("wal")); // etcd's default without --wal-dir
    Files.deleteIfExists(revertRecord());
    PrivateFiles.createDirectoriesDurably(staging());
    PrivateFiles.createDirectoriesDurably(wal.resolve(ETCD_ORIGINALS));
    for (String preallocated : List.of("0.tmp", "1.tmp")) {
      Files.deleteIfExists(wal.resolve(preallocated));
    }
    for (String name : DataDirectory.entries(wal)) {
      move(wal.resolve(name), wal.resolve(ETCD_ORIGINALS).resolve(name));
    }
    move(member().resolve(SNAP), staging().resolve(SNAP));
  }

  /// Undoes [#disableEtcd], in the reverse order.
  void enableEtcd() throws IOException, DataDirectoryException {
    EtcdWal.open(walFiles()).close(); // it is complete, and etcd is not running on it
    if (isEtcdDisabled()) {
      clearSnap();
      move(staging().resolve(SNAP), member().resolve(SNAP));
    }
    Path moved = wal.resolve(ETCD_ORIGINALS);
    if (FileOperations.exists(moved)) {
      for (Path file : FileOperations.list(moved).reversed()) {
        move(file, wal.resolve(String.valueOf(file.getFileName())));
      }
      Files.delete(moved);
    }
    removeGuard();
    Files.delete(staging());
    FileOperations.syncDirectory(member());
  }

  /// Returns the revision of the database that is in place, or 0 if there is none.
  long revisionInPlace() throws IOException {
    Path database = member().resolve(SNAP).resolve("db");
    if (!FileOperations.exists(database)) {
      return 0;
    }
    try (BackupFile file = BackupFile.open(database, DigestPolicy.IGNORED)) {
      return file.latestRevision();
    } catch (CorruptBackupException e) {
      return 0; // as an etcd that fails to start can leave it
    }
  }

  /// Removes `member/snap`, so that another can take its place. If it has a database, it is renamed
  /// to `snap.replaced-N` rather than deleted, because etcd may have written to that database while
  /// it ran with another log volume.
  void clearSnap() throws IOException {
    Path snap = member().resolve(SNAP);
    if (!FileOperations.exists(snap.resolve("db")) || Files.size(snap.resolve("db")) == 0) {
      FileOperations.deleteTree(snap);
      return;
    }
    int number = 1;
    while (FileOperations.exists(member().resolve(REPLACED + number))) {
      number++;
    }
    move(snap, member().resolve(REPLACED + number));
  }

  /// Marks the import as complete, after which etcd's files are never read again.
  ///
  /// @return the directory that now holds them
  Path retainOriginals() throws IOException {
    try {
      if (FileOperations.exists(wal.resolve(ETCD_ORIGINALS))) {
        move(wal.resolve(ETCD_ORIGINALS), staging().resolve("wal"));
      }
    } catch (AtomicMoveNotSupportedException ignored) {
      // The WAL stays on its own file system.
    }
    Path originals = originalsPath(originalsCount() + 1);
    move(staging(), originals);
    return originals;
  }

  /// Moves the latest retained originals back to where [#disableEtcd] left them, undoing
  /// [#retainOriginals], and checks that they are complete.
  void stageOriginals() throws IOException, DataDirectoryException {
    if (!isImporting()) {
      move(originalsPath(originalsCount()), staging());
    }
    if (FileOperations.exists(staging().resolve("wal"))) {
      move(staging().resolve("wal"), wal.resolve(ETCD_ORIGINALS));
    }
    if (!FileOperations.exists(staging().resolve(SNAP).resolve("db"))) {
      throw new IOException("etcd's database is missing from " + staging());
    }
    EtcdWal.open(walFiles()).close();
  }

  /// Returns whether etcd's files from an adoption are still there, either staged or retained.
  boolean hasOriginals() throws IOException {
    return isImporting() || originalsCount() > 0;
  }

  /// Returns the number of retained originals. Each adoption of this directory leaves its own.
  private int originalsCount() throws IOException {
    int count = 0;
    while (FileOperations.exists(originalsPath(count + 1))) {
      count++;
    }
    return count;
  }

  private Path originalsPath(int number) {
    return member().resolve(number > 1 ? ETCD_ORIGINALS + "." + number : ETCD_ORIGINALS);
  }

  private static void createGuard(Path logDirectory) throws IOException {
    PrivateFiles.createDirectoriesDurably(logDirectory);
    Path guard = logDirectory.resolve(ETCD_GUARD_FILE);
    PrivateFiles.open(guard, StandardOpenOption.CREATE, StandardOpenOption.WRITE).close();
    FileOperations.syncDirectory(logDirectory);
  }

  void createGuard() throws IOException {
    createGuard(wal);
  }

  void removeGuard() throws IOException {
    Files.deleteIfExists(wal.resolve(ETCD_GUARD_FILE));
    FileOperations.syncDirectory(wal);
  }

  /// Durably renames a file or directory, but never replaces one.
  static void move(Path from, Path to) throws IOException {
    if (FileOperations.exists(to)) {
      throw new FileAlreadyExistsException(to.toString());
    }
    FileOperations.renameDurably(from, to);
    FileOperations.syncParent(from);
  }

  /// Atomically and durably creates or replaces a file.
  static void write(Path file, ByteString content) throws IOException {
    Path temp = file.resolveSibling(file.getFileName() + ".tmp");
    Files.deleteIfExists(temp);
    try (FileChannel channel =
        PrivateFiles.open(temp, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      content.writeTo(Channels.newOutputStream(channel));
      channel.force(true);
    }
    FileOperations.renameDurably(temp, file);
  }
}
