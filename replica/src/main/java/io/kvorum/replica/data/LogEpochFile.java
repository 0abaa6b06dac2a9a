package io.kvorum.replica.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.raft.log.SegmentedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// A copy of the log's boot epoch on the data volume, which exposes an older copy of a separate log
/// volume even if the store was never flushed. It is not synced, because losing it only hides that.
record LogEpochFile(DataDirectory directory) {
  /// Rejects a log from before the last start. Call it before the log is opened.
  void check() throws IOException, DataDirectoryException {
    String recorded =
        directory.bootstrap().isEmpty() && FileOperations.exists(file())
            ? Files.readString(file(), ISO_8859_1)
            : "";
    if (recorded.matches("\\d{1,18}")
        && Long.parseLong(recorded)
            > SegmentedLog.readBootEpoch(
                directory.files(directory.wal()), directory.identity().toLogIdentity())) {
      throw DataDirectoryException.stale(
          "the log in %s is from an earlier start than the data directory, so its volume was rolled back"
              .formatted(directory.wal()));
    }
  }

  /// Records the epoch of a log that has been opened, if it has a volume of its own.
  void update(long bootEpoch) throws IOException {
    Files.deleteIfExists(file());
    if (!directory.wal().startsWith(directory.path())) {
      PrivateFiles.writeString(file(), Long.toString(bootEpoch));
    }
  }

  private Path file() {
    return directory.knownPeersDirectory().resolve("log-epoch");
  }
}
