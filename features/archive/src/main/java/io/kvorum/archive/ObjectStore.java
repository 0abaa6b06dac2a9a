package io.kvorum.archive;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// A directory or a bucket that holds immutable objects. A name is a relative path with slashes.
/// Thread-safe. The methods block, and fail rather than wait indefinitely for a network. `toString`
/// returns the location.
public interface ObjectStore {
  /// The number of objects that a scan holds in memory.
  int PAGE_SIZE = 10_000;

  /// An object.
  ///
  /// @param isCold whether its storage class has to be thawed before it can be read
  record Item(String name, long bytes, boolean isCold) {
    public Item(String name, long bytes) {
      this(name, bytes, false);
    }
  }

  /// Returns, in order, the first `limit` objects below `directory`, at any depth, whose names sort
  /// after `startAfter`.
  ///
  /// @param directory empty, or ending with a slash
  List<Item> list(String directory, String startAfter, int limit) throws IOException;

  /// Receives the objects of a scan.
  interface Visitor<T> {
    /// Returns whether to continue.
    boolean visit(T object) throws IOException;
  }

  /// Lists one page at a time, because a member's heap is too small for a week of segments.
  ///
  /// @return false if the visitor has ended the scan
  @CanIgnoreReturnValue
  default boolean scan(String directory, String startAfter, Visitor<Item> visitor)
      throws IOException {
    List<Item> page = list(directory, startAfter, PAGE_SIZE);
    while (true) {
      for (Item item : page) {
        if (!visitor.visit(item)) {
          return false;
        }
      }
      if (page.size() < PAGE_SIZE) {
        return true;
      }
      page = list(directory, page.getLast().name(), PAGE_SIZE);
    }
  }

  /// Visits the names of the subdirectories of the top level, without a slash, in any order.
  ///
  /// @return false if the visitor has ended the scan
  @CanIgnoreReturnValue
  boolean scanDirectories(Visitor<String> visitor) throws IOException;

  /// Durably stores a file, so that it appears whole or not at all. On success, the file can be
  /// gone.
  void put(String name, Path file) throws IOException;

  /// Returns the contents of an object.
  ///
  /// @throws java.nio.file.NoSuchFileException if there is no such object
  InputStream open(String name) throws IOException;

  /// Does nothing if there is no such object.
  void delete(String name) throws IOException;

  /// Returns the store's own directory, if it is one.
  default Optional<Path> directory() {
    return Optional.empty();
  }
}
