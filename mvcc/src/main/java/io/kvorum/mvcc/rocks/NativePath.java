package io.kvorum.mvcc.rocks;

import io.kvorum.common.FileOperations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/// A path to an existing directory that can be passed to RocksDB. It is valid until it is closed.
///
/// JNI's modified UTF-8 garbles characters above U+FFFF, such as emoji. A directory with one in its
/// path is held open and reached through `/proc/self/fd`. Any other path is used as it is.
///
/// A descriptor follows its directory, so it never leads to a volume that takes its place. RocksDB
/// detects a second open in this process only by path, so that is left to the member's own lock.
record NativePath(Path path, @Nullable FileChannel descriptor) implements AutoCloseable {
  static NativePath open(Path directory) throws RocksDBException {
    if (directory.toString().codePoints().allMatch(Character::isBmpCodePoint)) {
      return new NativePath(directory, null);
    }
    try {
      FileChannel descriptor = FileChannel.open(directory);
      try {
        return new NativePath(findLink(descriptor, directory), descriptor);
      } catch (IOException e) {
        descriptor.close();
        throw e;
      }
    } catch (IOException e) {
      throw new RocksDBException(
          "cannot open a path with characters above U+FFFF (%s); use a symbolic link without them"
              .formatted(e));
    }
  }

  /// Java hides a descriptor's number. An offset that only this thread uses tells this one from
  /// others for the same directory, which their owners may close at any time.
  private static Path findLink(FileChannel descriptor, Path directory) throws IOException {
    long offset = Integer.MAX_VALUE - Thread.currentThread().threadId();
    descriptor.position(offset);
    for (Path link : FileOperations.list(Path.of("/proc/self/fd"))) {
      Path info = Path.of("/proc/self/fdinfo/" + link.getFileName());
      try {
        if (Files.isSameFile(link, directory)
            && Files.readAllLines(info).contains("pos:\t" + offset)) {
          descriptor.position(0);
          return link;
        }
      } catch (IOException ignored) {
        // Another descriptor was closed after it was listed.
      }
    }
    throw new IOException("/proc/self/fd does not list it");
  }

  @Override
  public void close() {
    try {
      if (descriptor != null) {
        descriptor.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
