package io.kvorum.replica.data;

import io.kvorum.common.DirectoryPin;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.log.LogFiles;
import io.kvorum.raft.log.LogOptions.SyncMode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A member's data directory: its lock, its identity, and the locations of the log and the database
/// (decision 7).
///
/// Opening it acquires an exclusive lock, held until [#close()] or process exit. If the directory
/// is new or an earlier bootstrap was interrupted, [#bootstrap()] is present; the caller must then
/// create the log and the database from it and call [#markBootstrapped()].
public final class DataDirectory implements AutoCloseable {
  /// The subdirectory that holds all of a member's files.
  public static final String MEMBER_DIRECTORY = "member";

  /// An empty file that prevents etcd from starting here. etcd deletes a log directory that has no
  /// `*.wal` file, but refuses to start if it cannot parse the name of any such file (decision 7).
  public static final String ETCD_GUARD_FILE = "kvorum.wal";

  /// Holds etcd's files after they were adopted, in the member directory or the log directory.
  public static final String ETCD_ORIGINALS = "etcd-original";

  /// Holds etcd's files in the member directory while they are adopted or put back.
  public static final String ETCD_STAGING = "importing";

  /// Present in a member directory that is being, or has been, handed back to etcd (decision 29).
  public static final String REVERT_RECORD = "reverted";

  /// Present at the root of every ext4 file system. Always ignored.
  public static final String LOST_AND_FOUND = "lost+found";

  static final String LOCK = "LOCK";
  static final String WAL = "wal";

  private static final String DATABASE = "db";
  private static final String LAST_SCRUB = "last-scrub";
  private static final Pattern SNAPSHOT_DATABASE_NAME = Pattern.compile(DATABASE + "-[0-9a-f]{16}");

  private final Path memberDirectory;
  private final Path wal;
  private final FileChannel lockFile;
  private final DirectoryPin pin;
  private final SyncMode syncMode;
  private StoreIdentity identity;
  private Optional<BootstrapInfo> bootstrap;

  DataDirectory(
      Path memberDirectory,
      Path wal,
      FileChannel lockFile,
      DirectoryPin pin,
      SyncMode syncMode,
      StoreIdentity identity,
      Optional<BootstrapInfo> bootstrap) {
    this.memberDirectory = memberDirectory;
    this.wal = wal;
    this.lockFile = lockFile;
    this.pin = pin;
    this.syncMode = syncMode;
    this.identity = identity;
    this.bootstrap = bootstrap;
  }

  /// Determines the member and cluster for a new data directory. Not called for an initialized one,
  /// whose IDs come from the identity file.
  @FunctionalInterface
  public interface Bootstrapper {
    BootstrapInfo resolve() throws DataDirectoryException;
  }

  /// Opens `dataDirectory`, starting its initialization if it is new.
  ///
  /// @param walDirectory the Raft log directory, if it is outside the data directory
  /// @throws DataDirectoryException if the directory is unusable, in which case no data has been
  ///   modified
  public static DataDirectory open(
      Path dataDirectory, Optional<Path> walDirectory, Bootstrapper bootstrapper)
      throws DataDirectoryException {
    return open(dataDirectory, walDirectory, SyncMode.ALWAYS, bootstrapper);
  }

  /// Like [#open(Path, Optional, Bootstrapper)]. With [SyncMode#NEVER], only RocksDB syncs its
  /// files.
  public static DataDirectory open(
      Path dataDirectory, Optional<Path> walDirectory, SyncMode syncMode, Bootstrapper bootstrapper)
      throws DataDirectoryException {
    Path memberDirectory = dataDirectory.resolve(MEMBER_DIRECTORY);
    Path wal = walDirectory.orElse(memberDirectory.resolve(WAL));
    try {
      return new DataDirectoryOpener(dataDirectory, memberDirectory, wal, syncMode)
          .open(bootstrapper);
    } catch (IOException e) {
      throw wrapIoException(dataDirectory, e);
    }
  }

  /// Wraps an I/O error that occurred while accessing the data directory.
  public static DataDirectoryException wrapIoException(Path dataDirectory, IOException cause) {
    return new DataDirectoryException("cannot use data directory " + dataDirectory, cause);
  }

  /// Pins a member's directories, as far as they exist.
  public static DirectoryPin pin(Path dataDirectory, Path wal) {
    Path memberDirectory = dataDirectory.resolve(MEMBER_DIRECTORY);
    return new DirectoryPin(memberDirectory, memberDirectory.resolve(LOCK), wal);
  }

  /// Returns the pin on the directories that were opened.
  public DirectoryPin pin() {
    return pin;
  }

  /// Creates the log directory first, so that a volume that arrives there later is noticed.
  static DirectoryPin pinLocked(Path memberDirectory, Path wal, SyncMode syncMode)
      throws IOException {
    if (!FileOperations.exists(wal)) {
      var unused = DirectoryFiles.openDirectory(wal, syncMode);
    }
    return pin(memberDirectory.resolveSibling(""), wal);
  }

  /// Durably deletes a directory's contents, except those that it [ignores][#isIgnored]. The
  /// directory itself could be a mount point or a symbolic link. In name order, segments go before
  /// the files that show them to be disposable.
  static void clear(Path directory) throws IOException {
    if (Files.isDirectory(directory)) {
      try (Stream<Path> entries = Files.list(directory)) {
        for (Path entry : entries.filter(path -> !isIgnored(path)).sorted().toList()) {
          FileOperations.deleteTree(entry);
        }
      }
      FileOperations.syncDirectory(directory);
    }
  }

  /// Durably marks bootstrap as complete. From then on, both the log and the database must exist at
  /// startup.
  public void markBootstrapped() throws IOException {
    identity = identity.withState(StoreIdentity.State.MEMBER);
    identity.writeTo(files(memberDirectory));
    bootstrap = Optional.empty();
  }

  /// The root of the data directory.
  Path path() {
    return Objects.requireNonNull(memberDirectory.getParent());
  }

  /// Returns the bootstrap state for creating the log and the database, or empty if they already
  /// exist.
  public Optional<BootstrapInfo> bootstrap() {
    return bootstrap;
  }

  public StoreIdentity identity() {
    return identity;
  }

  public Path wal() {
    return wal;
  }

  /// Opens one of the member's directories, creating it if necessary.
  LogFiles files(Path directory) throws IOException {
    pin.check();
    return DirectoryFiles.openDirectory(directory, syncMode);
  }

  SyncMode syncMode() {
    return syncMode;
  }

  /// The path of the current state database.
  public Path database() throws IOException {
    return databases().getLast();
  }

  /// Returns the database with the highest index in its name. Installing a snapshot creates a
  /// database named after the snapshot's index (decision 10).
  public static Path database(Path memberDirectory) throws IOException {
    return databases(memberDirectory).getLast();
  }

  /// Returns the paths of all state databases, with the current one last.
  List<Path> databases() throws IOException {
    pin.check();
    return databases(memberDirectory);
  }

  private static List<Path> databases(Path memberDirectory) throws IOException {
    List<Path> databases = new ArrayList<>();
    databases.add(memberDirectory.resolve(DATABASE));
    try (Stream<Path> entries = Files.list(memberDirectory)) {
      entries
          .filter(entry -> SNAPSHOT_DATABASE_NAME.matcher(entry.getFileName().toString()).matches())
          .sorted()
          .forEach(databases::add);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    return databases;
  }

  /// Returns the index of the snapshot that the current database came from, or 0 if there was none.
  long snapshotIndex() throws IOException {
    String name = String.valueOf(database().getFileName());
    return name.equals(DATABASE)
        ? 0
        : Long.parseUnsignedLong(name.substring(DATABASE.length() + 1), 16);
  }

  /// Returns the path for the database of the snapshot at `index`.
  Path databaseForSnapshot(long index) {
    return memberDirectory.resolve(String.format(Locale.ROOT, "%s-%016x", DATABASE, index));
  }

  /// Fsyncs the parent directory to make database renames durable.
  void syncDatabases() throws IOException {
    files(memberDirectory).forceDirectory();
  }

  /// The directory for inbound and outbound snapshots.
  Path snapshots() {
    return memberDirectory.resolve("snap");
  }

  /// The directory that contains the known-peers file.
  Path knownPeersDirectory() {
    return memberDirectory;
  }

  /// Returns the Unix time given to [#recordScrub], or else that at which the directory was
  /// initialized.
  public long lastScrubMillis() {
    long recorded = memberDirectory.resolve(LAST_SCRUB).toFile().lastModified();
    return recorded != 0
        ? recorded
        : memberDirectory.resolve(StoreIdentity.FILE_NAME).toFile().lastModified();
  }

  /// Stores the time of a scrub as the modification time of an empty file. It is not synced,
  /// because losing it only makes the next scrub come early.
  public void recordScrub(long unixMillis) throws IOException {
    Path file = memberDirectory.resolve(LAST_SCRUB);
    PrivateFiles.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE).close();
    Files.setLastModifiedTime(file, FileTime.fromMillis(unixMillis));
  }

  /// Returns the file in which the member records how long the archive's bases have existed.
  public Path archiveAgesFile() {
    return memberDirectory.resolve("archive-ages");
  }

  public Path tempDirectory() {
    return memberDirectory.resolve("tmp");
  }

  /// Returns the temporary copies of the member's data: backups and checks in progress, snapshots
  /// in transfer, and databases that a snapshot has replaced.
  List<Path> temporaryCopies() throws IOException {
    List<Path> copies = new ArrayList<>(FileOperations.list(tempDirectory()));
    copies.addAll(FileOperations.list(snapshots()));
    copies.addAll(databases()); // last, because an installation moves a snapshot here
    copies.removeLast();
    copies.removeIf(Files::notExists);
    return copies;
  }

  /// Returns the copies that quarantines, repairs, and adoption have left for the operator.
  List<Path> retainedCopies() throws IOException {
    List<Path> copies = new ArrayList<>(new DamageMarker(path()).databases());
    for (Path directory : List.of(memberDirectory, wal)) {
      FileOperations.list(directory).stream()
          .filter(entry ->
              StaleFiles.isQuarantined(entry)
                  || entry.endsWith(ETCD_ORIGINALS)
                  || entry.endsWith(ETCD_STAGING))
          .forEach(copies::add);
    }
    return copies;
  }

  @Override
  public void close() throws IOException {
    lockFile.close();
  }

  public static boolean hasEntries(Path directory) throws IOException {
    return FileOperations.isDirectory(directory) && !entries(directory).isEmpty();
  }

  /// Returns the sorted names in a directory, except for those that are not part of its data.
  public static List<String> entries(Path directory) throws IOException {
    return FileOperations.list(directory).stream()
        .filter(entry -> !entry.endsWith(ETCD_GUARD_FILE) && !isIgnored(entry))
        .map(entry -> String.valueOf(entry.getFileName()))
        .toList();
  }

  private static boolean isIgnored(Path entry) {
    return entry.endsWith(LOST_AND_FOUND)
        || entry.endsWith(ETCD_ORIGINALS)
        || StaleFiles.isQuarantined(entry);
  }
}
