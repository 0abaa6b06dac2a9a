package io.kvorum.common;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// Remembers the device and inode behind some paths, so that a decision about one directory is not
/// carried out on another that has since been mounted or moved there (decision 20). Immutable.
///
/// An inode number is stable and unique only while the file, or one below it, is open.
public final class DirectoryPin {
  private final Map<Path, Object> keys = new LinkedHashMap<>();

  /// Pins those of `paths` that exist.
  public DirectoryPin(Path... paths) {
    for (Path path : paths) {
      try {
        keys.put(path, keyOf(path));
      } catch (IOException ignored) {
        // Whoever uses the path creates it, or reports the error.
      }
    }
  }

  /// Throws if a path has disappeared or leads elsewhere.
  public void check() throws DirectoryChangedException {
    Optional<DirectoryChangedException> change = findChange();
    if (change.isPresent()) {
      throw change.get();
    }
  }

  /// Returns what [#check] would throw.
  public Optional<DirectoryChangedException> findChange() {
    return keys.keySet().stream()
        .filter(this::hasChanged)
        .findFirst()
        .map(DirectoryChangedException::new);
  }

  private boolean hasChanged(Path path) {
    try {
      return !keyOf(path).equals(keys.get(path));
    } catch (IOException e) {
      return e instanceof NoSuchFileException; // any other error also prevents its use
    }
  }

  /// Windows has no file keys, but does not let a directory with open files be moved.
  private static Object keyOf(Path path) throws IOException {
    return Objects.requireNonNullElse(
        Files.readAttributes(path, BasicFileAttributes.class).fileKey(), path);
  }
}
