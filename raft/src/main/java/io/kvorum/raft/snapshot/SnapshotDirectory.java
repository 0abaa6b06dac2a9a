package io.kvorum.raft.snapshot;

import io.kvorum.common.DirectoryPin;
import io.kvorum.common.DiskBudget;
import io.kvorum.common.FileOperations;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.log.LogFiles;
import io.kvorum.raft.log.LogOptions.SyncMode;
import io.kvorum.raft.snapshot.SnapshotMessage.Begin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The directory holding a member's outgoing, incoming and received snapshots (decision 10). Each
/// of the three kinds must be accessed by only one thread at a time.
///
/// ```
/// outgoing-<n>               a checkpoint being sent
/// incoming                   the files received so far
/// incoming/.snapshot         identifies the snapshot that they belong to
/// received-<term>-<index>    complete and durable
/// ```
public final class SnapshotDirectory {
  private static final String OUTGOING = "outgoing-";
  private static final String INCOMING = "incoming";
  private static final String LABEL = ".snapshot";
  private static final Pattern LABEL_INDEX = Pattern.compile("([0-7][0-9a-f]{15}) .*\n");
  private static final Pattern RECEIVED =
      Pattern.compile("received-([0-7][0-9a-f]{15})-([0-7][0-9a-f]{15})");
  private static final int HEX_RADIX = 16;

  private final Path root;
  private final SyncMode syncMode;
  private final ToLongFunction<Path> usableBytes;
  private final DirectoryPin pin;

  private SnapshotDirectory(Path root, SyncMode syncMode, ToLongFunction<Path> usableBytes) {
    this.usableBytes = usableBytes;
    this.root = root;
    this.syncMode = syncMode;
    this.pin = new DirectoryPin(root.resolveSibling("")); // the parent, which has open files
  }

  /// Opens the directory, creating it if necessary, and deletes the checkpoints of a previous run.
  /// An incoming snapshot is kept so that it can resume, unless the member needs the room to start.
  public static SnapshotDirectory open(Path root) throws IOException {
    return open(root, SyncMode.ALWAYS);
  }

  /// Like [#open(Path)]. With [SyncMode#NEVER], received snapshots are not synced.
  public static SnapshotDirectory open(Path root, SyncMode syncMode) throws IOException {
    return open(root, syncMode, FileOperations::usableBytes);
  }

  static SnapshotDirectory open(Path root, SyncMode syncMode, ToLongFunction<Path> usableBytes)
      throws IOException {
    DirectoryFiles.openDirectory(root, syncMode).forceDirectory();
    SnapshotDirectory snapshots = new SnapshotDirectory(root, syncMode, usableBytes);
    for (String name : snapshots.listFileNames()) {
      if (name.startsWith(OUTGOING)) {
        FileOperations.deleteTree(root.resolve(name));
      }
    }
    if (snapshots.incomingIndex().isEmpty()
        || snapshots.usableBytes() < DiskBudget.LOG_RESERVE_BYTES) {
      snapshots.deleteIncoming();
    }
    return snapshots;
  }

  /// Returns the directory for the checkpoint with the given sequence number, which is unique until
  /// the next restart.
  Path outgoing(long number) {
    return root.resolve(OUTGOING + hex(number));
  }

  /// The directory for the incoming snapshot.
  Path incoming() {
    return root.resolve(INCOMING);
  }

  /// Returns the directory for an incoming snapshot. It keeps the files of earlier attempts only if
  /// they belong to the same checkpoint.
  LogFiles openIncoming(Begin begin) throws IOException {
    String label = labelOf(begin);
    if (!readLabel().equals(label)) {
      deleteIncoming();
      DirectoryFiles.openDirectory(root, syncMode).forceDirectory();
      DirectoryFiles.openDirectory(incoming(), syncMode).forceDirectory();
      Files.writeString(incoming().resolve(LABEL), label); // losing it only prevents a resumption
    }
    return DirectoryFiles.openDirectory(incoming(), syncMode);
  }

  private static String labelOf(Begin begin) {
    SnapshotId id = begin.id();
    EntryId lastEntry = begin.metadata().id();
    return String.join(
            " ",
            hex(lastEntry.index()),
            hex(lastEntry.term()),
            hex(id.sender().value()),
            hex(id.bootEpoch()),
            hex(id.number()),
            hex(begin.files().size()),
            hex(begin.sizeBytes()))
        + "\n";
  }

  private String readLabel() {
    try {
      return Files.readString(incoming().resolve(LABEL));
    } catch (IOException e) {
      return "";
    }
  }

  /// The index of the incoming snapshot, if there is one.
  OptionalLong incomingIndex() {
    Matcher matcher = LABEL_INDEX.matcher(readLabel());
    return matcher.matches()
        ? OptionalLong.of(Long.parseLong(matcher.group(1), HEX_RADIX))
        : OptionalLong.empty();
  }

  void deleteIncoming() throws IOException {
    if (Files.exists(incoming())) {
      pin.check();
      FileOperations.deleteTree(incoming());
    }
  }

  /// The free space available, in bytes, or [Long#MAX_VALUE] if it is unknown.
  long usableBytes() {
    return usableBytes.applyAsLong(root);
  }

  /// Durably marks the incoming snapshot as complete. Its files must already be durable, and no
  /// complete snapshot with the same last entry may exist.
  void markComplete(EntryId lastEntry) throws IOException {
    Files.delete(incoming().resolve(LABEL));
    DirectoryFiles.openDirectory(incoming(), syncMode).forceDirectory();
    FileOperations.rename(incoming(), receivedPath(lastEntry));
    DirectoryFiles.openDirectory(root, syncMode).forceDirectory();
  }

  /// The complete snapshot whose last entry is `lastEntry`, if any.
  public Optional<Path> received(EntryId lastEntry) {
    return Optional.of(receivedPath(lastEntry)).filter(Files::isDirectory);
  }

  /// The last entries of all complete snapshots, ordered by index.
  public List<EntryId> received() throws IOException {
    List<EntryId> received = new ArrayList<>();
    for (String name : listFileNames()) {
      Matcher matcher = RECEIVED.matcher(name);
      if (matcher.matches()) {
        received.add(
            new EntryId(
                Long.parseLong(matcher.group(1), HEX_RADIX),
                Long.parseLong(matcher.group(2), HEX_RADIX)));
      }
    }
    received.sort(Comparator.comparingLong(EntryId::index));
    return received;
  }

  /// Deletes the complete snapshots up to `index`, which the state machine has applied and no
  /// longer needs.
  public void deleteReceivedUpTo(long index) throws IOException {
    for (EntryId lastEntry : received()) {
      if (lastEntry.index() <= index) {
        pin.check();
        FileOperations.deleteTree(receivedPath(lastEntry));
      }
    }
  }

  private Path receivedPath(EntryId lastEntry) {
    return root.resolve("received-" + hex(lastEntry.term()) + "-" + hex(lastEntry.index()));
  }

  private static String hex(long number) {
    return String.format(Locale.ROOT, "%016x", number);
  }

  private List<String> listFileNames() throws IOException {
    try (Stream<Path> paths = Files.list(root)) {
      return paths.map(path -> String.valueOf(path.getFileName())).sorted().toList();
    }
  }
}
