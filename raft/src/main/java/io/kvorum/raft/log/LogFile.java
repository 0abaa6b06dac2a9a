package io.kvorum.raft.log;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;

/// An open log file. A handle must be used by only one thread at a time.
public interface LogFile extends Closeable {
  /// Writes at least one byte at `position` and returns the number written. Short writes are
  /// common.
  int write(ByteBuffer source, long position) throws IOException;

  /// Reads at least one byte at `position`, or returns -1 at the end of the file.
  int read(ByteBuffer target, long position) throws IOException;

  /// Syncs the data written so far, but not necessarily the file size.
  void forceData() throws IOException;

  /// Syncs both the data and the file size.
  void forceAll() throws IOException;

  long size() throws IOException;

  /// Truncates the file to `size` bytes.
  void truncate(long size) throws IOException;

  /// Writes all remaining bytes of `source`.
  default void writeFully(ByteBuffer source, long position) throws IOException {
    long offset = position;
    while (source.hasRemaining()) {
      int written = write(source, offset);
      if (written <= 0) {
        throw new IOException(
            "write made no progress: "
                + source.remaining()
                + " bytes remaining, returned "
                + written);
      }
      offset += written;
    }
  }

  /// Fills `target`, reading from `position`.
  default void readFully(ByteBuffer target, long position) throws IOException {
    long offset = position;
    while (target.hasRemaining()) {
      int read = read(target, offset);
      if (read < 0) {
        throw new EOFException(
            "unexpected end of file at " + offset + ", " + target.remaining() + " bytes missing");
      }
      offset += read;
    }
  }
}
