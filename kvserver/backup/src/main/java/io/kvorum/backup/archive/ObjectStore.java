package io.kvorum.backup.archive;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// A directory or a bucket that holds immutable objects. A name is a relative path with slashes.
/// Thread-safe. The methods block, and fail rather than wait indefinitely for a network. `toString`
/// returns the location.
public interface ObjectStore {
  /// An object.
  record Item(String name, long bytes) {}

  /// Returns the objects below `directory`, at any depth, whose names sort after `startAfter`.
  ///
  /// @param directory empty, or ending with a slash
  List<Item> list(String directory, String startAfter) throws IOException;

  /// Returns the names of the subdirectories of the top level, without a slash.
  List<String> listDirectories() throws IOException;

  /// Durably stores a file, so that it appears whole or not at all. On success, the file can be
  /// gone.
  void put(String name, Path file) throws IOException;

  /// @throws java.nio.file.NoSuchFileException if there is no such object
  InputStream open(String name) throws IOException;

  /// Does nothing if there is no such object.
  void delete(String name) throws IOException;

  /// Returns the store's own directory, if it is one.
  default Optional<Path> directory() {
    return Optional.empty();
  }
}
