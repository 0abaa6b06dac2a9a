package io.kvorum.e2e;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// Deletes the directories of servers.
public final class Directories {
  private Directories() {}

  /// Deletes `directory` with everything in it. Does nothing if it does not exist.
  public static void delete(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return;
    }
    List<Path> contentsFirst;
    try (Stream<Path> files = Files.walk(directory)) {
      contentsFirst = files.sorted(Comparator.reverseOrder()).toList();
    }
    for (Path file : contentsFirst) {
      Files.delete(file);
    }
  }
}
