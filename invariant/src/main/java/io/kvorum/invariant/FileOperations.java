package io.kvorum.invariant;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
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
