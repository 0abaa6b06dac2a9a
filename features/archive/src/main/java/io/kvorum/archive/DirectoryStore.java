package io.kvorum.archive;

import static java.util.Objects.requireNonNull;

import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.replica.data.DataDirectory;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// An archive in a directory, which is created on demand. Only its owner can read the files.
public record DirectoryStore(Path root) implements ObjectStore {
  /// An object is at most this many directories deep: its member's, its timeline's, and its kind's.
  /// Listings go no deeper, so a loop of symbolic links cannot make them endless.
  private static final int MAX_DEPTH = 3;

  @Override
  public List<Item> list(String directory, String startAfter, int limit) throws IOException {
    NavigableMap<String, Item> items = new TreeMap<>();
    if (FileOperations.isDirectory(root.resolve(directory))) {
      collect(directory, startAfter, limit, items);
    }
    return List.copyOf(items.values());
  }

  /// Adds the files below `directory` to `items`, and keeps only the first `limit` names. A file
  /// system returns entries in no particular order, so each page has to look at all of them.
  private void collect(
      String directory, String startAfter, int limit, NavigableMap<String, Item> items)
      throws IOException {
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(root.resolve(directory))) {
      for (Path entry : entries) {
        String name = directory + entry.getFileName();
        // A directory that sorts before `startAfter` is still entered if `startAfter` lies in it.
        boolean isBefore = name.compareTo(startAfter) <= 0;
        if ((isBefore && !startAfter.startsWith(name))
            || (items.size() == limit && name.compareTo(items.lastKey()) > 0)) {
          continue;
        }
        try {
          if (Files.isDirectory(entry)) {
            if (mayHoldObjects(entry, name)) {
              collect(name + "/", startAfter, limit, items);
            }
          } else if (!isBefore && (!Files.isSymbolicLink(entry) || Files.exists(entry))) {
            items.put(name, new Item(name, Files.size(entry)));
          }
        } catch (NoSuchFileException ignored) {
          // The file was pruned during the scan.
        }
        if (items.size() > limit) {
          items.remove(items.lastKey());
        }
      }
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
  }

  /// Returns whether a listing should descend into a directory. It does not descend below `bases/`
  /// or `changes/`, which have no subdirectories. Symbolic links from there back to the same
  /// directory would otherwise make a listing take quadratic time.
  private static boolean mayHoldObjects(Path directory, String name) {
    String parent = name.substring(0, name.lastIndexOf('/') + 1);
    return !isIgnored(directory)
        && name.chars().filter(c -> c == '/').count() < MAX_DEPTH
        && !parent.endsWith("/" + ArchiveObject.Base.DIRECTORY)
        && !parent.endsWith("/" + ArchiveObject.Segment.DIRECTORY);
  }

  /// Returns true for `lost+found`, and for a directory whose name Java cannot decode. Such a name
  /// contains a replacement character, and cannot be converted back to a path.
  private static boolean isIgnored(Path directory) {
    return directory.endsWith(DataDirectory.LOST_AND_FOUND)
        || String.valueOf(directory.getFileName()).indexOf('\uFFFD') >= 0;
  }

  @Override
  public boolean scanDirectories(Visitor<String> visitor) throws IOException {
    if (!FileOperations.isDirectory(root)) {
      return true;
    }
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(root)) {
      for (Path entry : entries) {
        if (Files.isDirectory(entry)
            && !isIgnored(entry)
            && !visitor.visit(String.valueOf(entry.getFileName()))) {
          return false;
        }
      }
      return true;
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
  }

  @Override
  public void put(String name, Path file) throws IOException {
    Path target = root.resolve(name).toAbsolutePath();
    Path directory = requireNonNull(target.getParent());
    PrivateFiles.createDirectoriesDurably(directory);
    Path part = newPartFile(root);
    try {
      try {
        FileOperations.rename(file, part);
      } catch (AtomicMoveNotSupportedException e) {
        Files.copy(file, part);
      }
      try (FileChannel channel = FileChannel.open(part, StandardOpenOption.WRITE)) {
        channel.force(true);
      }
      FileOperations.rename(part, target);
    } finally {
      Files.deleteIfExists(part);
    }
    FileOperations.syncDirectory(directory);
  }

  /// Returns a name for an unfinished object. It is random, because a clone can share the
  /// directory.
  static Path newPartFile(Path directory) {
    return directory.resolve(Long.toHexString(new SecureRandom().nextLong()) + ".part");
  }

  /// Deletes the unfinished objects that were last written to before `cutoff`.
  void deletePartFiles(Instant cutoff) throws IOException {
    try (DirectoryStream<Path> parts = Files.newDirectoryStream(root, "*.part")) {
      for (Path part : parts) {
        if (Files.isRegularFile(part)
            && Files.getLastModifiedTime(part).toInstant().isBefore(cutoff)) {
          Files.delete(part);
        }
      }
    } catch (NoSuchFileException ignored) {
      // A part file was renamed during the scan. The next call deletes any that remain.
    }
  }

  @Override
  public InputStream open(String name) throws IOException {
    return Files.newInputStream(root.resolve(name));
  }

  @Override
  public void delete(String name) throws IOException {
    Files.deleteIfExists(root.resolve(name));
  }

  @Override
  public Optional<Path> directory() {
    return Optional.of(root);
  }

  @Override
  public String toString() {
    return root.toString();
  }
}
