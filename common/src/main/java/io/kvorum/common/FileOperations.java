package io.kvorum.common;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/// Portable operations that [Files] lacks.
public final class FileOperations {
  private FileOperations() {}

  /// Returns whether `path` belongs to a Windows file system.
  public static boolean isOnWindows(Path path) {
    return path.getFileSystem().getSeparator().equals("\\");
  }

  /// Makes the creations, renames and deletions in a directory durable. Does nothing on Windows,
  /// where Java cannot open a directory. Anywhere else, a failure is a storage error.
  public static void syncDirectory(Path directory) throws IOException {
    if (isOnWindows(directory)) {
      return;
    }
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  /// Atomically renames a file or directory, replacing any file at `to`. A crash can undo the
  /// rename until the directory is [synced][#syncDirectory].
  ///
  /// @throws java.nio.file.AtomicMoveNotSupportedException if `to` is on another file system
  public static void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  /// Like [#rename], and then syncs the parent of `to`. It syncs neither the contents nor the
  /// parent of `from`.
  public static void renameDurably(Path from, Path to) throws IOException {
    rename(from, to);
    syncParent(to);
  }

  /// Makes the creation or removal of `path` durable.
  public static void syncParent(Path path) throws IOException {
    syncDirectory(Objects.requireNonNull(path.toAbsolutePath().getParent()));
  }

  /// Returns the bytes available to this process on the file system that holds `path`, or
  /// [Long#MAX_VALUE] if that cannot be measured, so that a failed measurement prevents nothing.
  ///
  /// Unlike [Files#getFileStore], this does not read the mount table, which a sandbox can hide.
  public static long usableBytes(Path path) {
    long bytes = path.toFile().getUsableSpace();
    return bytes > 0 || totalBytes(path) > 0 ? bytes : Long.MAX_VALUE;
  }

  /// Returns the size of the file system that holds `path`, or 0 if that cannot be measured.
  public static long totalBytes(Path path) {
    return path.toFile().getTotalSpace();
  }

  /// Like [Files#isDirectory], but throws if that is unknown.
  public static boolean isDirectory(Path path) throws IOException {
    try {
      return Files.readAttributes(path, BasicFileAttributes.class).isDirectory();
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  /// Like [Files#exists], but throws if that is unknown.
  public static boolean exists(Path path) throws IOException {
    try {
      path.getFileSystem().provider().checkAccess(path);
      return true;
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  /// Returns a directory's entries, sorted by name.
  public static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.sorted().toList();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /// Recursively deletes a directory, if it exists.
  public static void deleteTree(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return;
    }
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
