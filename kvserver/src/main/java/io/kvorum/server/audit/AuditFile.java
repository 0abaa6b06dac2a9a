package io.kvorum.server.audit;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.kvorum.common.PrivateFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import java.util.Optional;

/// Appends lines to whichever file a path currently names, so that the file can be rotated without
/// notifying the member. Not thread-safe.
final class AuditFile implements Closeable {
  /// Larger batches are split, because the JDK copies each write into a direct buffer of the same
  /// size, which it then caches for the life of the thread.
  private static final int MAX_WRITE_BYTES = 64 << 10;

  private final Path path;
  private FileChannel channel;

  /// Identifies the open file, typically by its inode, so that a rotation can be detected. It is
  /// read just before the file is opened. If a rotation falls in between, the new file is merely
  /// opened twice.
  private Optional<Object> identity;

  /// Whether the file ends with an incomplete line that will never be completed.
  private boolean isTorn;

  /// Opens the file, or creates it with mode 600.
  AuditFile(Path path) throws IOException {
    this.path = path;
    this.identity = identify();
    this.channel = open();
  }

  private Optional<Object> identify() throws IOException {
    try {
      BasicFileAttributes file = Files.readAttributes(path, BasicFileAttributes.class);
      return Optional.of(Objects.requireNonNullElse(file.fileKey(), file.creationTime()));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  private FileChannel open() throws IOException {
    if (Files.exists(path) && !Files.isRegularFile(path)) {
      isTorn = false;
      // Opening a FIFO only for writing would block, uninterruptibly, until it has a reader.
      return FileChannel.open(path, READ, WRITE);
    }
    isTorn = Files.isReadable(path) && endsMidLine();
    return PrivateFiles.open(path, CREATE, WRITE, APPEND);
  }

  private boolean endsMidLine() throws IOException {
    try (FileChannel file = FileChannel.open(path, READ)) {
      ByteBuffer last = ByteBuffer.allocate(1);
      return file.read(last, Math.max(0, file.size() - 1)) == 1 && last.get(0) != '\n';
    }
  }

  /// Writes the remaining lines. After a failure, the buffer's position is at the first unwritten
  /// byte, and a call with the same buffer resumes there.
  void append(ByteBuffer lines) throws IOException {
    Optional<Object> current = identify();
    if (current.isEmpty() || !current.equals(identity)) {
      FileChannel previous = channel;
      channel = open();
      identity = current;
      rewindToStartOfLine(lines);
      previous.close();
    }
    while (isTorn) {
      isTorn = channel.write(ByteBuffer.wrap(new byte[] {'\n'})) == 0;
    }
    while (lines.hasRemaining()) {
      int length = Math.min(lines.remaining(), MAX_WRITE_BYTES);
      lines.position(lines.position() + channel.write(lines.slice(lines.position(), length)));
    }
  }

  private static void rewindToStartOfLine(ByteBuffer lines) {
    while (lines.position() > 0 && lines.get(lines.position() - 1) != '\n') {
      lines.position(lines.position() - 1);
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
