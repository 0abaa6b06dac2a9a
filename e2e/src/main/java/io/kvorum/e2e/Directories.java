package io.kvorum.e2e;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// Recursive operations on directories.
public final class Directories {
  private Directories() {}

  /// Replaces `target` with a copy of `source`.
  public static void copy(Path source, Path target) throws IOException {
    delete(target);
    try (Stream<Path> files = Files.walk(source)) {
      for (Path file : files.toList()) {
        Files.copy(file, target.resolve(source.relativize(file)));
      }
    }
  }

  /// Deletes `directory` and its contents, if it exists.
  public static void delete(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return;
    }
    List<Path> deletionOrder;
    try (Stream<Path> files = Files.walk(directory)) {
      deletionOrder = files.sorted(Comparator.reverseOrder()).toList();
    }
    for (Path file : deletionOrder) {
      Files.delete(file);
    }
  }
}
