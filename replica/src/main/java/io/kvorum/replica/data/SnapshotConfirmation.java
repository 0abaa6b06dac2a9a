package io.kvorum.replica.data;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tracks whether a member's state is only a copy of another's: it has installed a snapshot, and no
/// comparison has confirmed it since (raft-S12).
///
/// A database is named after its snapshot's index, so only the confirmation needs a file. If that
/// is lost, the member is a copy until it is confirmed again. Thread-safe.
public final class SnapshotConfirmation {
  private static final Logger log = LoggerFactory.getLogger(SnapshotConfirmation.class);
  private static final String FILE = "confirmed-index";

  private final DataDirectory directory;
  private volatile long snapshotIndex;
  private volatile long confirmedIndex;

  SnapshotConfirmation(DataDirectory directory) throws IOException {
    this.directory = directory;
    this.snapshotIndex = directory.snapshotIndex();
    this.confirmedIndex = read(directory.knownPeersDirectory().resolve(FILE));
    logIfCopy();
  }

  /// Tells an operator not to count this member's hash. Every start repeats the message, because
  /// the process that received the snapshot may have been killed before it could log anything.
  private void logIfCopy() {
    if (isCopy()) {
      log.atInfo().addKeyValue("index", snapshotIndex).log("state is an unconfirmed copy");
    }
  }

  private static long read(Path file) {
    try {
      return Long.parseLong(Files.readString(file).strip());
    } catch (IOException | NumberFormatException e) {
      return 0;
    }
  }

  public boolean isCopy() {
    return confirmedIndex < snapshotIndex;
  }

  /// Must be called before the snapshot's state becomes visible.
  void onSnapshot(long index) {
    snapshotIndex = index;
    logIfCopy();
  }

  /// Records that the state at `index` has been confirmed. Called from one thread.
  ///
  /// @param executor writes the file
  public void onConfirmed(long index, Executor executor) {
    if (isCopy()) {
      confirmedIndex = index;
      executor.execute(this::save);
    }
  }

  private void save() {
    try {
      write(directory, confirmedIndex);
    } catch (IOException e) {
      log.atWarn().addKeyValue("error", e).log("failed to record the confirmed index");
    }
  }

  static void write(DataDirectory directory, long confirmedIndex) throws IOException {
    StoreIdentity.replaceFile(
        directory.files(directory.knownPeersDirectory()), FILE, confirmedIndex + "\n");
  }
}
