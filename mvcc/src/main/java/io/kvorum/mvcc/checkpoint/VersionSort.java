package io.kvorum.mvcc.checkpoint;

import io.kvorum.mvcc.checkpoint.StoreCheckpoint.Receiver;
import io.kvorum.mvcc.checkpoint.StoreCheckpoint.Version;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/// Sorts versions of keys by revision, however many there are, with bounded memory.
///
/// This is an external merge sort. Versions are collected in memory. When it is full, they are
/// sorted and appended to a file as a run. In the end all runs are read at the same time, each
/// through a small buffer, and the earliest of their next versions is taken. In the file and in
/// memory, a version is a row:
///
/// ```
/// main 8 B | sub 4 B | key size 4 B | record size 4 B | key | record
/// ```
///
/// Used by one thread.
final class VersionSort implements Closeable {
  private static final int SUB_AT = Long.BYTES;
  private static final int KEY_SIZE_AT = SUB_AT + Integer.BYTES;
  private static final int RECORD_SIZE_AT = KEY_SIZE_AT + Integer.BYTES;
  private static final int HEAD_BYTES = RECORD_SIZE_AT + Integer.BYTES;
  private static final int MIN_BUFFER_BYTES = 4 << 10;
  private static final int MAX_BUFFER_BYTES = 256 << 10;

  /// A merge lasts as long as its client reads, so this many fit into the memory of one sort.
  private static final int MERGES = 4;

  private final int memoryBytes;
  private final FileChannel file;
  private final List<Integer> starts = new ArrayList<>();
  private final List<Run> runs = new ArrayList<>();
  private ByteBuffer rows;

  /// @param path a file that is created, and deleted by [#close] or the end of the process
  /// @param memoryBytes for versions; sorting them takes less than as much again
  VersionSort(Path path, int memoryBytes) throws IOException {
    this.memoryBytes = memoryBytes;
    this.rows = ByteBuffer.allocate(memoryBytes);
    this.file =
        FileChannel.open(
            path,
            StandardOpenOption.CREATE_NEW,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE);
  }

  void add(byte[] key, StoredRecord record) throws IOException {
    int size = HEAD_BYTES + key.length + record.encodedSize();
    if (size > rows.remaining()) {
      endRun();
      if (size > rows.capacity()) {
        rows = ByteBuffer.allocate(size);
      }
    }
    int start = rows.position();
    starts.add(start);
    rows.putLong(record.modMain())
        .putInt(record.modSub())
        .putInt(key.length)
        .putInt(record.encodedSize())
        .put(key);
    record.copyTo(rows.array(), rows.position());
    rows.position(start + size);
  }

  private void endRun() throws IOException {
    if (starts.isEmpty()) {
      return;
    }
    starts.sort(
        Comparator.<Integer>comparingLong(rows::getLong)
            .thenComparingInt(start -> rows.getInt(start + SUB_AT)));
    runs.add(new Run(file.position(), starts.size()));
    OutputStream out = new BufferedOutputStream(LargeFile.output(file), MAX_BUFFER_BYTES);
    for (int start : starts) {
      int keySize = rows.getInt(start + KEY_SIZE_AT);
      int recordSize = rows.getInt(start + RECORD_SIZE_AT);
      out.write(rows.array(), start, HEAD_BYTES + keySize + recordSize);
    }
    out.flush();
    starts.clear();
    rows.clear();
  }

  /// Passes on all versions in the order of their revisions. This can be repeated, but nothing can
  /// be added any more.
  void forEach(Receiver<Version> receiver) throws IOException {
    endRun();
    rows = ByteBuffer.allocate(0); // the buffers take its place
    int bufferBytes =
        Math.clamp(
            memoryBytes / MERGES / Math.max(1, runs.size()), MIN_BUFFER_BYTES, MAX_BUFFER_BYTES);
    PriorityQueue<RunReader> readers =
        new PriorityQueue<>(Comparator.comparing(reader -> reader.current.revision()));
    for (Run run : runs) {
      readers.add(new RunReader(run, bufferBytes));
    }
    for (RunReader first = readers.poll(); first != null; first = readers.poll()) {
      receiver.take(first.current);
      if (first.next()) {
        readers.add(first);
      }
    }
  }

  /// A sorted part of the file.
  private record Run(long from, int count) {}

  /// Reads a run one version at a time.
  private final class RunReader {
    private final DataInputStream in;
    private int left;
    private Version current;

    /// Starts at the first version.
    RunReader(Run run, int bufferBytes) throws IOException {
      this.in = new DataInputStream(new BufferedInputStream(readFrom(run.from()), bufferBytes));
      this.left = run.count() - 1;
      this.current = read(in);
    }

    /// Moves to the next version; false at the end.
    boolean next() throws IOException {
      if (left == 0) {
        return false;
      }
      left--;
      current = read(in);
      return true;
    }

    private static Version read(DataInputStream in) throws IOException {
      in.skipNBytes(KEY_SIZE_AT); // the record has its revision, too
      int keySize = in.readInt();
      int recordSize = in.readInt();
      byte[] key = in.readNBytes(keySize);
      return Version.of(key, StoredRecord.parse(in.readNBytes(recordSize)));
    }
  }

  private InputStream readFrom(long start) {
    return new InputStream() {
      private long position = start;

      @Override
      public int read() {
        throw new UnsupportedOperationException("read only in large pieces");
      }

      @Override
      public int read(byte[] target, int offset, int length) throws IOException {
        int read = file.read(ByteBuffer.wrap(target, offset, length), position);
        position += Math.max(0, read);
        return read;
      }
    };
  }

  @Override
  public void close() {
    LargeFile.closeDeleted(file);
  }
}
