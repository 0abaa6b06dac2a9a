package io.kvorum.backup;

import io.kvorum.common.DirectoryPin;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoreOpenException;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.StoreIdentity;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Imports a data directory created by `etcdutl snapshot restore`, and rejects any other etcd data
/// directory (decision 45). After a crash, the next start resumes at the same step:
///
/// 1. etcd's `snap` directory and then its WAL are moved to `member/importing`.
/// 2. Kvorum's files are created from them. They become valid only when the identity file marks
///    them complete.
/// 3. `importing` is renamed to `etcd-original` and never read again.
///
/// All files stay under `member`, because it could be a mount point, and because it is the only
/// directory that recovery scripts delete before restoring again.
public final class EtcdImporter {
  private static final Logger log = LoggerFactory.getLogger(EtcdImporter.class);

  static final String STAGING_DIR = "importing";
  static final String ARCHIVE_DIR = "etcd-original";

  private static final String SNAP = "snap";
  private static final String DATABASE = SNAP + "/db";
  private static final String WAL = "wal";

  private final Path dataDirectory;
  private final Path memberDirectory;
  private final Path stagingDirectory;
  private final Optional<Path> logDirectory;

  private EtcdImporter(Path dataDirectory, Optional<Path> logDirectory) {
    this.dataDirectory = dataDirectory;
    this.memberDirectory = dataDirectory.resolve(DataDirectory.MEMBER_DIRECTORY);
    this.stagingDirectory = memberDirectory.resolve(STAGING_DIR);
    this.logDirectory = logDirectory;
  }

  /// Converts a data directory restored by etcdutl. Does nothing for any other directory.
  ///
  /// @param logDirectory the Raft log directory, if it is outside the data directory
  /// @throws DataDirectoryException if this is an etcd data directory that cannot be converted
  public static void convertIfPresent(
      Path dataDirectory, Optional<Path> logDirectory, LogOptions logOptions)
      throws DataDirectoryException {
    try {
      new EtcdImporter(dataDirectory, logDirectory).run(logOptions);
    } catch (IOException e) {
      throw DataDirectory.wrapIoException(dataDirectory, e);
    } catch (StoreOpenException | StorageException e) {
      throw new DataDirectoryException(e);
    }
  }

  private void run(LogOptions logOptions) throws IOException, DataDirectoryException {
    // DataDirectory reports a path that is unusable.
    if (!Files.isDirectory(memberDirectory) && !Files.isDirectory(wal())) {
      return;
    }
    if (isEtcdDirectory()) {
      validateAndStage();
    }
    if (!isInProgress()) {
      return;
    }
    moveLog(wal());
    try (DataDirectory directory =
        DataDirectory.open(dataDirectory, logDirectory, this::readBootstrap)) {
      Optional<BootstrapInfo> bootstrap = directory.bootstrap();
      if (bootstrap.isPresent()) {
        log.atInfo().log("importing data directory restored by etcdutl");
        try (BackupFile backup =
            BackupFile.open(stagingDirectory.resolve(DATABASE), DigestPolicy.IGNORED)) {
          BackupRestore.restoreStore(
              directory,
              bootstrap.get(),
              backup,
              OptionalLong.empty(),
              0,
              ignored -> {},
              warning -> log.atWarn().log(warning));
        }
        BackupRestore.createLog(directory, bootstrap.get(), logOptions);
      }
      archiveOriginal();
    }
  }

  private boolean isInProgress() throws IOException {
    return FileOperations.isDirectory(stagingDirectory.resolve(SNAP));
  }

  /// etcd files are ignored if Kvorum's are also present, because accidentally starting etcd on a
  /// Kvorum directory leaves an empty `snap/db` behind (decision 41).
  private boolean isEtcdDirectory() throws IOException {
    if (FileOperations.exists(memberDirectory.resolve(StoreIdentity.FILE_NAME))
        || FileOperations.exists(memberDirectory.resolve("db"))
        || isInProgress()) {
      return false;
    }
    return FileOperations.exists(memberDirectory.resolve(DATABASE))
        || !listWalFiles(memberDirectory.resolve(WAL)).isEmpty()
        || !listWalFiles(wal()).isEmpty();
  }

  private Path wal() {
    return logDirectory.orElse(memberDirectory.resolve(WAL));
  }

  private static List<Path> listWalFiles(Path directory) throws IOException {
    if (!FileOperations.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> entries = Files.list(directory)) {
      return entries
          .filter(path -> path.toString().endsWith(".wal"))
          .filter(path -> !path.endsWith(DataDirectory.ETCD_GUARD_FILE))
          .toList();
    }
  }

  private void validateAndStage() throws IOException, DataDirectoryException {
    Path file = wal().resolve(EtcdWalReader.FILE_NAME);
    DirectoryPin pin = DataDirectory.pin(dataDirectory, wal());
    List<Path> logs = listWalFiles(wal());
    if (logs.isEmpty()) {
      throw importError("no WAL found in " + wal() + " (check --wal-dir)");
    }
    if (!FileOperations.exists(memberDirectory.resolve(DATABASE))) {
      throw importError(memberDirectory.resolve(DATABASE) + " is missing");
    }
    try (FileChannel channel = FileChannel.open(logs.getFirst(), StandardOpenOption.READ)) {
      DataDirectory.lockShared(channel, logs.getFirst()); // a running etcd holds a lock on its WAL
      if (!logs.equals(List.of(file))
          || hasWalInDefaultLocation()
          || EtcdWalReader.read(Channels.newInputStream(channel)).isEmpty()) {
        throw importError(
            "it has been used by etcd, so its WAL may contain writes that are not in the database");
      }
      BackupVerifier.verify(memberDirectory.resolve(DATABASE), DigestPolicy.IGNORED);
      pin.check();
      PrivateFiles.createDirectories(stagingDirectory);
      FileOperations.syncDirectory(memberDirectory);
      Files.move(
          memberDirectory.resolve(SNAP),
          stagingDirectory.resolve(SNAP),
          StandardCopyOption.ATOMIC_MOVE);
      FileOperations.syncDirectory(stagingDirectory);
      FileOperations.syncDirectory(memberDirectory);
    }
  }

  /// Returns whether there is an etcd WAL in the default location even though `--wal-dir` points
  /// elsewhere.
  private boolean hasWalInDefaultLocation() throws IOException {
    Path defaultWal = memberDirectory.resolve(WAL);
    return !listWalFiles(defaultWal).isEmpty() && !Files.isSameFile(defaultWal, wal());
  }

  private DataDirectoryException importError(String reason) {
    return new DataDirectoryException(
        "data directory "
            + dataDirectory
            + " belongs to etcd and cannot be imported: "
            + reason
            + ". To migrate, start etcd on it, run 'etcdctl snapshot save', and then 'kvorum"
            + " snapshot restore' into an empty directory; or copy the running etcd with 'kvorum"
            + " mirror'. If only member/snap/db is left, restore that file with --skip-hash-check");
  }

  /// Moves etcd's WAL out of the log directory, which could be on another file system.
  private void moveLog(Path directory) throws IOException, DataDirectoryException {
    Path file = directory.resolve(EtcdWalReader.FILE_NAME);
    if (!FileOperations.exists(file)) {
      return;
    }
    try (InputStream in = Files.newInputStream(file)) {
      if (EtcdWalReader.read(in).isEmpty()) {
        throw importError(file + " has changed since the import began");
      }
    }
    Path target = stagingDirectory.resolve(WAL);
    PrivateFiles.createDirectories(target);
    Path copy =
        Files.copy(
            file, target.resolve(EtcdWalReader.FILE_NAME), StandardCopyOption.REPLACE_EXISTING);
    try (FileChannel channel = FileChannel.open(copy, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
    FileOperations.syncDirectory(target);
    FileOperations.syncDirectory(stagingDirectory);
    for (String preallocated : List.of("0.tmp", "1.tmp")) {
      Files.deleteIfExists(directory.resolve(preallocated));
    }
    Files.delete(file);
    FileOperations.syncDirectory(directory);
  }

  private BootstrapInfo readBootstrap() throws DataDirectoryException {
    Path file = stagingDirectory.resolve(WAL).resolve(EtcdWalReader.FILE_NAME);
    try (InputStream in = Files.newInputStream(file)) {
      return EtcdWalReader.read(in).orElseThrow(() -> importError(file + " has changed"));
    } catch (IOException e) {
      throw DataDirectory.wrapIoException(dataDirectory, e);
    }
  }

  private void archiveOriginal() throws IOException {
    Path original = memberDirectory.resolve(ARCHIVE_DIR);
    for (int number = 2; FileOperations.exists(original); number++) {
      original = memberDirectory.resolve(ARCHIVE_DIR + "." + number);
    }
    Files.move(stagingDirectory, original, StandardCopyOption.ATOMIC_MOVE);
    FileOperations.syncDirectory(memberDirectory);
    log.atInfo()
        .addKeyValue("original", original)
        .log("imported etcd's data directory; the original is no longer needed");
  }
}
