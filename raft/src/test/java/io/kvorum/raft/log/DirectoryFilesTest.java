package io.kvorum.raft.log;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryFilesTest {
  @TempDir private Path directory;

  @Test
  void renamedFile_writeFails_errorHasItsCurrentPath() throws IOException {
    Path full = Path.of("/dev/full");
    assumeTrue(Files.exists(full), "needs a device on which writes fail");
    Files.createSymbolicLink(directory.resolve("spare"), full);
    DirectoryFiles files = DirectoryFiles.openDirectory(directory);

    try (LogFile file = files.open("spare")) {
      files.rename("spare", "17.segment");

      assertThatThrownBy(() -> file.writeFully(ByteBuffer.allocate(1), 0))
          .hasMessageStartingWith(directory.resolve("17.segment") + ": ");
    }
  }

  @Test
  void deletedDirectory_forced_failsUnlessSyncsAreDisabled() throws IOException {
    Path log = directory.resolve("log");
    DirectoryFiles synced = DirectoryFiles.openDirectory(log);
    DirectoryFiles unsynced = DirectoryFiles.openDirectory(log, LogOptions.SyncMode.NEVER);

    Files.delete(log);

    assertThatThrownBy(synced::forceDirectory).isInstanceOf(IOException.class);
    assertThatCode(unsynced::forceDirectory).doesNotThrowAnyException();
  }
}
