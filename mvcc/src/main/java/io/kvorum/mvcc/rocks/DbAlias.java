package io.kvorum.mvcc.rocks;

import io.kvorum.common.ErrorMessages;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rocksdb.RocksDBException;

/// The path by which RocksDB reaches an open database: `.open-INODE/..`, through an empty
/// subdirectory that is named after the database directory's inode (decision 20).
///
/// RocksDB's background jobs create and delete files by path. If another volume takes the place of
/// the directory, it has no such subdirectory, so they fail instead of damaging the database there.
final class DbAlias {
  private static final String PREFIX = ".open-";
  private static final Pattern IN_PATH =
      Pattern.compile("/" + Pattern.quote(PREFIX) + "\\w+/\\.\\.");

  private DbAlias() {}

  /// Returns the alias, or `directory` itself if its file system has no inodes.
  static Path create(Path directory) throws RocksDBException {
    try {
      Object inode = Files.readAttributes(directory, BasicFileAttributes.class).fileKey();
      if (inode == null) {
        return directory;
      }
      Path marker = directory.resolve(PREFIX + inode.toString().replaceAll("\\W", ""));
      PrivateFiles.createDirectories(marker);
      return marker.resolve("..");
    } catch (IOException e) {
      throw new RocksDBException(ErrorMessages.of(e));
    }
  }

  /// Deletes every alias but `kept`, such as those of a process that was killed. One that is left
  /// behind does no harm.
  static void deleteAll(Path directory, Path kept) {
    try {
      for (Path entry : FileOperations.list(directory)) {
        if (String.valueOf(entry.getFileName()).startsWith(PREFIX) && !kept.startsWith(entry)) {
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
