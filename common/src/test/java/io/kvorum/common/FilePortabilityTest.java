package io.kvorum.common;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;

/// Runs [PrivateFiles] and [FileOperations] on simulated file systems. Like Windows, those cannot
/// open a directory.
class FilePortabilityTest {
  private static void createFiles(Path directory) throws IOException {
    PrivateFiles.createDirectories(directory);
    PrivateFiles.restrict(directory);
    PrivateFiles.open(directory.resolve("LOCK"), CREATE_NEW, WRITE).close();
    PrivateFiles.writeString(directory.resolve("key"), "secret");
  }

  private static String permissions(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  @Test
  void windows_filesCreatedSyncedAndDeleted_succeeds() throws IOException {
    try (FileSystem windows = Jimfs.newFileSystem(Configuration.windows())) {
      Path directory = windows.getPath("C:\\data\\member");

      createFiles(directory);
      FileOperations.syncDirectory(directory);
      assertThat(Files.readString(directory.resolve("key"))).isEqualTo("secret");
      FileOperations.deleteTree(directory);

      assertThat(Files.exists(directory)).isFalse();
    }
  }

  @Test
  void macOs_filesCreated_areOwnerOnly() throws IOException {
    Configuration configuration =
        Configuration.osX().toBuilder().setAttributeViews("basic", "posix").build();
    try (FileSystem macOs = Jimfs.newFileSystem(configuration)) {
      Path directory = macOs.getPath("/data/member");

      createFiles(directory);

      assertThat(permissions(directory)).isEqualTo("rwx------");
      assertThat(permissions(directory.resolve("LOCK"))).isEqualTo("rw-------");
      assertThat(permissions(directory.resolve("key"))).isEqualTo("rw-------");
    }
  }

  @Test
  void otherSystem_directorySyncFails_throws() throws IOException {
    try (FileSystem unix = Jimfs.newFileSystem(Configuration.unix())) {
      Path directory = Files.createDirectory(unix.getPath("/data"));

      assertThatThrownBy(() -> FileOperations.syncDirectory(directory))
          .isInstanceOf(IOException.class);
    }
  }
}
