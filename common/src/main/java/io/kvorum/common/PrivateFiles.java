package io.kvorum.common;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/// Creates files and directories with owner-only permissions, regardless of the umask (decision 7).
/// The mode is set at creation, so there is no window in which another user could open them.
///
/// On a file system without POSIX permissions, such as NTFS, they inherit their parent's access
/// control list instead.
public final class PrivateFiles {
  private static final Set<PosixFilePermission> DIRECTORY_PERMISSIONS =
      PosixFilePermissions.fromString("rwx------");
  private static final Set<PosixFilePermission> FILE_PERMISSIONS =
      PosixFilePermissions.fromString("rw-------");

  private PrivateFiles() {}

  /// Creates a directory and its missing parents with mode 700. Existing ones keep their mode.
  public static void createDirectories(Path directory) throws IOException {
    Files.createDirectories(directory, attributes(directory, DIRECTORY_PERMISSIONS));
  }

  /// Like [#createDirectories], and makes each new directory durable.
  public static void createDirectoriesDurably(Path directory) throws IOException {
    Path parent = directory.toAbsolutePath().getParent();
    if (parent != null && !FileOperations.isDirectory(directory)) {
      createDirectoriesDurably(parent);
      createDirectories(directory);
      FileOperations.syncDirectory(parent);
    }
  }

  /// Sets the mode of an existing directory to 700.
  public static void restrict(Path directory) throws IOException {
    if (supportsPermissions(directory)) {
      Files.setPosixFilePermissions(directory, DIRECTORY_PERMISSIONS);
    }
  }

  /// Opens a file, with mode 600 if `options` cause it to be created.
  public static FileChannel open(Path file, OpenOption... options) throws IOException {
    return FileChannel.open(file, Set.of(options), attributes(file, FILE_PERMISSIONS));
  }

  /// Writes `content` to a new file with mode 600. An existing file is unlinked, not overwritten.
  public static void writeString(Path file, String content) throws IOException {
    Files.deleteIfExists(file);
    Files.createFile(file, attributes(file, FILE_PERMISSIONS));
    Files.writeString(file, content);
  }

  /// Like [#writeString], and makes the file durable. A crash meanwhile can leave it incomplete.
  public static void writeDurably(Path file, String content) throws IOException {
    writeString(file, content);
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
    FileOperations.syncParent(file);
  }

  private static FileAttribute<?>[] attributes(Path path, Set<PosixFilePermission> permissions) {
    return supportsPermissions(path)
        ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(permissions)}
        : new FileAttribute<?>[0];
  }

  private static boolean supportsPermissions(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }
}
