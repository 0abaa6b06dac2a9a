package io.kvorum.replica.data;

import io.kvorum.common.PrivateFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// The file locks that keep two processes from using one data directory.
public final class LockFiles {
  private LockFiles() {}

  /// Opens a file and locks it until the channel is closed or the process exits.
  static FileChannel lock(Path file) throws IOException, DataDirectoryException {
    FileChannel channel =
        PrivateFiles.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      FileLock lock = channel.tryLock();
      if (lock != null) {
        return channel;
      }
    } catch (OverlappingFileLockException e) {
      // This process already holds the lock: the same member was started twice in one JVM.
    } catch (IOException e) {
      channel.close();
      throw e;
    }
    channel.close();
    throw inUseException(file);
  }

  /// Acquires a shared lock, which does not require write permission, until the channel is closed.
  public static void lockShared(FileChannel channel, Path file)
      throws IOException, DataDirectoryException {
    try {
      if (channel.tryLock(0, Long.MAX_VALUE, true) == null) {
        throw inUseException(file);
      }
    } catch (OverlappingFileLockException e) {
      throw inUseException(file);
    }
  }

  private static DataDirectoryException inUseException(Path file) {
    return new DataDirectoryException(
        "data directory is in use by another process: cannot lock " + file.toAbsolutePath());
  }
}
