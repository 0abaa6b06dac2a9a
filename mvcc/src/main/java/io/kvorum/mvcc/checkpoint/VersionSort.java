package io.kvorum.mvcc.checkpoint;

import io.kvorum.mvcc.checkpoint.StoreCheckpoint.Receiver;
import io.kvorum.mvcc.checkpoint.StoreCheckpoint.Version;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;

/// Sorts versions of keys by revision, however many there are, with bounded memory.
///
/// This is an external merge sort. Versions are collected in memory. When it is full, they are
/// sorted and appended to a file as a run. In the end all runs are read at the same time, each
/// through a small buffer, and the earliest of their next versions is taken. Until then only its
/// revision is read, because a large value for each run might not fit into the heap. In the file
/// and in memory, a version is a row:
///
/// ```
/// main 8 B | sub 4 B | key size 4 B | record size 4 B | key | record
/// ```
///
/// Used by one thread.
final class VersionSort implements Closeable {
  private static final int HEAD_BYTES = Long.BYTES + 3 * Integer.BYTES;
  private static final int MIN_BUFFER_BYTES = 4 << 10;
  private static final int MAX_BUFFER_BYTES = 256 << 10;

  private final FileChannel file;
  private final OutputStream out;
  private final List<Row> collected = new ArrayList<>();
  private final List<Run> runs = new ArrayList<>();
  private ByteBuffer rows;
  private long fileBytes;

  /// The place of a version in memory. It repeats the revision, so that sorting need not read from
  /// all over that memory.
  private record Row(long main, int sub, int start, int size) {}

  /// A sorted part of the file.
  private record Run(long from, int count) {}

  /// @param path a temporary file to create; it is deleted on [#close] or when the process exits
  /// @param memoryBytes the size of the sort buffer. Its index can take as much heap again
  VersionSort(Path path, int memoryBytes) throws IOException {
    this.file =
        FileChannel.open(
            path,
            Set.of(
                StandardOpenOption.CREATE_NEW,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    this.out = new BufferedOutputStream(LargeFile.output(file), MAX_BUFFER_BYTES);
    this.rows = ByteBuffer.allocate(memoryBytes);
  }

  /// Makes the buffer this large at least. It must be empty.
  private void require(int bytes) {
    if (bytes > rows.capacity()) {
      rows = ByteBuffer.allocate(bytes);
    }
  }

  private static int compare(long main, int sub, long otherMain, int otherSub) {
    return main != otherMain ? Long.compare(main, otherMain) : Integer.compare(sub, otherSub);
  }

  void add(byte[] key, StoredRecord record) throws IOException {
    int size = HEAD_BYTES + key.length + record.encodedSize();
    if (size > rows.remaining()) {
      endRun();
      require(size);
    }
    int start = rows.position();
    collected.add(new Row(record.modMain(), record.modSub(), start, size));
    rows.putLong(record.modMain())
        .putInt(record.modSub())
        .putInt(key.length)
        .putInt(record.encodedSize())
        .put(key);
    record.copyTo(rows);
  }

  private void endRun() throws IOException {
    if (collected.isEmpty()) {
      return;
    }
    collected.sort((one, other) -> compare(one.main(), one.sub(), other.main(), other.sub()));
    runs.add(new Run(fileBytes, collected.size()));
    for (Row row : collected) {
      out.write(rows.array(), row.start(), row.size());
    }
    fileBytes += rows.position();
    collected.clear();
    rows.clear();
  }

  /// Passes on all versions in the order of their revisions. This can be repeated, but nothing can
  /// be added any more.
  void forEach(Receiver<Version> receiver) throws IOException {
    endRun();
    out.flush();
    require(runs.size() * MIN_BUFFER_BYTES);
    int bufferBytes = Math.min(rows.capacity() / Math.max(1, runs.size()), MAX_BUFFER_BYTES);
    PriorityQueue<RunReader> readers =
        new PriorityQueue<>((one, other) -> compare(one.main, one.sub, other.main, other.sub));
    for (int i = 0; i < runs.size(); i++) {
      readers.add(new RunReader(runs.get(i), rows.slice(i * bufferBytes, bufferBytes)));
    }
    for (RunReader first = readers.poll(); first != null; first = readers.poll()) {
      receiver.take(first.take());
      if (first.left > 0) {
        readers.add(first);
      }
    }
  }

  /// Reads a run one version at a time. `main` and `sub` are the revision of the next one.
  private final class RunReader {
    private final ByteBuffer buffer;
    private long position; // in the file, of the first byte after the buffer
    private int left;
    private long main;
    private int sub;

    RunReader(Run run, ByteBuffer buffer) throws IOException {
      this.buffer = buffer.limit(0);
      this.position = run.from();
      this.left = run.count();
      readRevision();
    }

    /// Leaves the rest of the row's head in the buffer.
    private void readRevision() throws IOException {
      while (buffer.remaining() < HEAD_BYTES) {
        readMore();
      }
      main = buffer.getLong();
      sub = buffer.getInt();
    }

    Version take() throws IOException {
      byte[] key = new byte[buffer.getInt()];
      byte[] record = new byte[buffer.getInt()];
      fill(key);
      fill(record);
      left--;
      if (left > 0) {
        readRevision();
      }
      return Version.of(key, StoredRecord.parse(record));
    }

    private void fill(byte[] target) throws IOException {
      for (int filled = 0; filled < target.length; ) {
        if (!buffer.hasRemaining()) {
          readMore();
        }
        int bytes = Math.min(buffer.remaining(), target.length - filled);
        buffer.get(target, filled, bytes);
        filled += bytes;
      }
    }

    private void readMore() throws IOException {
      int bytes = file.read(buffer.compact(), position);
      if (bytes < 0) {
        throw new EOFException("the file with sorted versions ends too early");
      }
      position += bytes;
      buffer.flip();
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
