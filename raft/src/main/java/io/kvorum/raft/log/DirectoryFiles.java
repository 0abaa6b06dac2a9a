package io.kvorum.raft.log;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.kvorum.common.DirectoryPin;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.raft.log.LogOptions.SyncMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A [LogFiles] implementation backed by a directory and [FileChannel].
///
/// Interrupting a thread closes the channel it is using (raft-W12). The `log` thread is never
/// interrupted, and readers open separate channels so that an interrupted reader cannot close the
/// writer's.
public final class DirectoryFiles implements LogFiles {
  private final Path directory;
  private final SyncMode syncMode;
  private final DirectoryPin pin;
  private final Set<ChannelFile> openFiles = ConcurrentHashMap.newKeySet();

  private DirectoryFiles(Path directory, SyncMode syncMode) {
    this.directory = directory;
    this.syncMode = syncMode;
    this.pin = new DirectoryPin(directory);
  }

  /// Opens `directory`, creating it durably if it does not exist.
  public static DirectoryFiles openDirectory(Path directory) throws IOException {
    return openDirectory(directory, SyncMode.ALWAYS);
  }

  /// Like [#openDirectory(Path)]. With [SyncMode#NEVER], neither the directory nor its files are
  /// ever synced.
  public static DirectoryFiles openDirectory(Path directory, SyncMode syncMode) throws IOException {
    if (syncMode == SyncMode.ALWAYS) {
      PrivateFiles.createDirectoriesDurably(directory);
    } else if (!Files.isDirectory(directory)) {
      PrivateFiles.createDirectories(directory);
    }
    return new DirectoryFiles(directory, syncMode);
  }

  @Override
  public DirectoryLock lock(String name) throws IOException {
    FileChannel channel = PrivateFiles.open(directory.resolve(name), CREATE, WRITE);
    try {
      FileLock lock = tryLock(channel);
      if (lock != null) {
        return channel::close; // closing the channel releases its lock
      }
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
    channel.close();
    throw new UnusableLogException(
        UnusableLogException.Reason.LOCKED, "another process is using the log in " + directory);
  }

  private static @Nullable FileLock tryLock(FileChannel channel) throws IOException {
    try {
      return channel.tryLock();
    } catch (OverlappingFileLockException e) {
      return null; // already held by this process
    }
  }

  @Override
  public List<String> list() throws IOException {
    try (Stream<Path> paths = Files.list(directory)) {
      return paths.map(path -> String.valueOf(path.getFileName())).toList();
    }
  }

  @Override
  public LogFile create(String name) throws IOException {
    pin.check();
    return openFile(name, CREATE_NEW, READ, WRITE);
  }

  @Override
  public LogFile open(String name) throws IOException {
    pin.check();
    return openFile(name, READ, WRITE);
  }

  @Override
  public LogFile openForRead(String name) throws IOException {
    return openFile(name, READ);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    pin.check();
    FileOperations.rename(directory.resolve(from), directory.resolve(to));
    for (ChannelFile file : openFiles) {
      if (file.path.endsWith(from)) {
        file.path = directory.resolve(to);
      }
    }
  }

  @Override
  public void delete(String name) throws IOException {
    pin.check();
    Files.delete(directory.resolve(name));
  }

  @Override
  public void forceDirectory() throws IOException {
    force(directory);
  }

  @Override
  public long usableBytes() {
    return FileOperations.usableBytes(directory);
  }

  private void force(Path path) throws IOException {
    try {
      if (syncMode == SyncMode.ALWAYS) {
        FileOperations.syncDirectory(path);
      }
    } catch (IOException e) {
      throw withPath(path, e);
    }
  }

  /// Adds the path to a system call error, which [FileChannel] reports without one. Subclasses of
  /// `IOException` either include the path already or indicate something else, such as an
  /// interrupt.
  private static IOException withPath(Path path, IOException failure) {
    if (failure.getClass() != IOException.class) {
      return failure;
    }
    IOException wrapped = new FileSystemException(path.toString(), null, failure.getMessage());
    wrapped.initCause(failure);
    return wrapped;
  }

  private LogFile openFile(String name, OpenOption... options) throws IOException {
    Path path = directory.resolve(name);
    ChannelFile file = new ChannelFile(PrivateFiles.open(path, options), path);
    openFiles.add(file);
    return file;
  }

  private final class ChannelFile implements LogFile {
    private final FileChannel channel;
    private volatile Path path; // updated on rename: segments start under a temporary name

    ChannelFile(FileChannel channel, Path path) {
      this.channel = channel;
      this.path = path;
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
      try {
        return channel.write(source, position);
      } catch (IOException e) {
        throw withPath(path, e);
      }
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      try {
        return channel.read(target, position);
      } catch (IOException e) {
        throw withPath(path, e);
      }
    }

    @Override
    public void forceData() throws IOException {
      sync(/* includeMetadata= */ false);
    }

    @Override
    public void forceAll() throws IOException {
      sync(/* includeMetadata= */ true);
    }

    private void sync(boolean includeMetadata) throws IOException {
      try {
        if (syncMode == SyncMode.ALWAYS) {
          channel.force(includeMetadata);
        }
      } catch (IOException e) {
        throw withPath(path, e);
      }
    }

    @Override
    public long size() throws IOException {
      try {
        return channel.size();
      } catch (IOException e) {
        throw withPath(path, e);
      }
    }

    @Override
    public void truncate(long size) throws IOException {
      try {
        channel.truncate(size);
      } catch (IOException e) {
        throw withPath(path, e);
      }
    }

    @Override
    public void close() throws IOException {
      openFiles.remove(this);
      channel.close();
    }
  }
}
