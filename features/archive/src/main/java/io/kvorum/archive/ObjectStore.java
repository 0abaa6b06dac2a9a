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
  /// The number of objects that a scan holds in memory. A [DirectoryStore] reads the whole
  /// directory for each page, so much smaller pages would make its scans slow.
  int PAGE_SIZE = 10_000;

  /// An object in a listing.
  ///
  /// @param isCold whether it is in cold storage, such as S3 Glacier, and has to be thawed before
  ///   it can be read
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

  /// Visits, in order, the objects below `directory` whose names sort after `startAfter`. It lists
  /// one page at a time, because a week of segments may not fit in a member's heap.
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

  /// Durably stores a file as an object, which appears whole or not at all. The store may move the
  /// file instead of copying it, so the caller must not rely on it afterward.
  void put(String name, Path file) throws IOException;

  /// Returns the contents of an object.
  ///
  /// @throws java.nio.file.NoSuchFileException if there is no such object
  InputStream open(String name) throws IOException;

  /// Does nothing if there is no such object.
  void delete(String name) throws IOException;

  /// Returns whether the latest [#put] has shown that deleted objects remain as earlier versions.
  default boolean keepsVersions() {
    return false;
  }

  /// Returns the root directory if the store is in the file system, or empty if it is a bucket.
  default Optional<Path> directory() {
    return Optional.empty();
  }
}
