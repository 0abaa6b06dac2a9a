package io.kvorum.replica.data;

import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// The durable mark on a directory that was rolled back. The only peer that knows of that can go
/// down, so the mark stays until the directory is quarantined, or forced into a new cluster.
public record RollbackMarker(Path dataDirectory) {
  public boolean exists() throws IOException {
    return FileOperations.exists(file());
  }

  public void create() throws IOException {
    PrivateFiles.open(file(), StandardOpenOption.CREATE, StandardOpenOption.WRITE).close();
    FileOperations.syncDirectory(memberDirectory());
  }

  void delete() throws IOException {
    if (Files.deleteIfExists(file())) {
      FileOperations.syncDirectory(memberDirectory());
    }
  }

  /// Rejects a marked directory as stale.
  void checkAbsent() throws IOException, DataDirectoryException {
    if (exists()) {
      throw DataDirectoryException.stale(
          "a peer has reported that the volume of " + dataDirectory + " was rolled back");
    }
  }

  private Path file() {
    return memberDirectory().resolve("rolled-back");
  }

  private Path memberDirectory() {
    return dataDirectory.resolve(DataDirectory.MEMBER_DIRECTORY);
  }
}
