package io.kvorum.mvcc.rocks;

import io.kvorum.common.FileOperations;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rocksdb.RocksDBException;

/// The path by which RocksDB reaches an open database: a symbolic link in the directory that leads
/// back to it, and is named after its inode (decision 20).
///
/// RocksDB's background jobs create and delete files by path. If another volume takes the place of
/// the directory, it has no such link, so they fail instead of damaging the database there.
final class DbAlias {
  private static final String PREFIX = ".open-";
  private static final Pattern IN_PATH = Pattern.compile("/" + Pattern.quote(PREFIX) + "\\w+");

  private DbAlias() {}

  /// Returns the alias, or `directory` itself if its file system has no symbolic links.
  static Path create(Path directory) {
    try {
      Object inode = Files.readAttributes(directory, BasicFileAttributes.class).fileKey();
      Path alias = directory.resolve(PREFIX + Objects.toString(inode).replaceAll("\\W", ""));
      return inode == null
          ? directory
          : Files.isSymbolicLink(alias) ? alias : Files.createSymbolicLink(alias, Path.of("."));
    } catch (IOException e) {
      return directory;
    }
  }

  /// Deletes every alias but `kept`, such as those of a process that was killed. One that is left
  /// behind does no harm.
  static void deleteAll(Path directory, Path kept) {
    try {
      for (Path entry : FileOperations.list(directory)) {
        if (String.valueOf(entry.getFileName()).startsWith(PREFIX) && !entry.equals(kept)) {
          Files.delete(entry);
        }
      }
    } catch (IOException ignored) {
      // The next open tries again.
    }
  }

  /// Returns `error` with the paths that an operator knows.
  static RocksDBException removeFrom(RocksDBException error) {
    Matcher alias = IN_PATH.matcher(String.valueOf(error.getMessage()));
    return alias.find() ? new RocksDBException(alias.replaceAll(""), error.getStatus()) : error;
  }
}
