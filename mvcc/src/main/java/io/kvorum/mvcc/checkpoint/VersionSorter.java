package io.kvorum.mvcc.checkpoint;

import io.kvorum.common.PrivateFiles;
import io.kvorum.mvcc.Revision;
import io.kvorum.mvcc.checkpoint.CheckpointReader.IoConsumer;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;

/// An external merge sort that orders key versions by revision in bounded memory.
///
/// Versions are buffered in memory, and each full buffer is sorted and spilled to a file as a run.
/// The runs are then combined in a k-way merge, each through a small buffer. The merge reads only
/// the revision of each run's next version until it is selected, because one large key per run
/// might not fit on the heap. Rows have the same layout in memory and on disk:
///
/// ```
/// main 8 B | sub 4 B | key size 4 B | payload size 4 B | key | payload
/// ```
///
/// Not thread-safe.
final class VersionSorter implements Closeable {
  private static final int HEADER_BYTES = Long.BYTES + 3 * Integer.BYTES;
  private static final int MIN_BUFFER_BYTES = 4 << 10;
  private static final int MAX_BUFFER_BYTES = 256 << 10;

  private final FileChannel file;
  private final OutputStream out;
  private final IoConsumer<Integer> beforeSpill;
  private final List<Row> bufferedRows = new ArrayList<>();
  private final List<Run> runs = new ArrayList<>();
  private ByteBuffer rows;
  private long fileBytes;

  /// The location of a version in the buffer. The revision is duplicated here to avoid random
  /// memory access while sorting.
  private record Row(long mainRevision, int subRevision, int start, int size) {}

  /// A key, and its record or where to find it.
  @SuppressWarnings("ArrayRecordComponent") // short-lived and never compared
  record Entry(byte[] key, byte[] payload) {}

  /// A sorted run in the spill file.
  private record Run(long fileOffset, int count) {}

  /// @param path a temporary file to create; it is deleted on [#close] or when the process exits
  /// @param memoryBytes the size of the sort buffer. Its index can double the heap usage
  /// @param beforeSpill receives the size of each run before it is written, and can throw to abort
  VersionSorter(Path path, int memoryBytes, IoConsumer<Integer> beforeSpill) throws IOException {
    this.beforeSpill = beforeSpill;
    this.file =
        PrivateFiles.open(
            path,
            StandardOpenOption.CREATE_NEW,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE);
    this.out = new BufferedOutputStream(IncrementalSync.newOutputStream(file), MAX_BUFFER_BYTES);
    this.rows = ByteBuffer.allocate(memoryBytes);
  }

  /// Grows the buffer, which must be empty, to at least `bytes`.
  private void ensureCapacity(int bytes) {
    if (bytes > rows.capacity()) {
      rows = ByteBuffer.allocate(bytes);
    }
  }

  private static int compare(
      long mainRevision, int subRevision, long otherMainRevision, int otherSubRevision) {
    return mainRevision != otherMainRevision
        ? Long.compare(mainRevision, otherMainRevision)
        : Integer.compare(subRevision, otherSubRevision);
  }

  void add(Revision revision, byte[] key, byte[] payload) throws IOException {
    int size = HEADER_BYTES + key.length + payload.length;
    if (size > rows.remaining()) {
      spillRun();
      ensureCapacity(size);
    }
    int start = rows.position();
    bufferedRows.add(new Row(revision.main(), revision.sub(), start, size));
    rows.putLong(revision.main())
        .putInt(revision.sub())
        .putInt(key.length)
        .putInt(payload.length)
        .put(key)
        .put(payload);
  }

  private void spillRun() throws IOException {
    if (bufferedRows.isEmpty()) {
      return;
    }
    beforeSpill.accept(rows.position());
    bufferedRows.sort(
        (a, b) -> compare(a.mainRevision(), a.subRevision(), b.mainRevision(), b.subRevision()));
    runs.add(new Run(fileBytes, bufferedRows.size()));
    for (Row row : bufferedRows) {
      out.write(rows.array(), row.start(), row.size());
    }
    fileBytes += rows.position();
    bufferedRows.clear();
    rows.clear();
  }

  /// Streams all versions in revision order. Can be called repeatedly, but no versions can be added
  /// afterward.
  void forEach(IoConsumer<Entry> consumer) throws IOException {
    spillRun();
    out.flush();
    ensureCapacity(runs.size() * MIN_BUFFER_BYTES);
    int bufferBytes = Math.min(rows.capacity() / Math.max(1, runs.size()), MAX_BUFFER_BYTES);
    PriorityQueue<RunReader> readers =
        new PriorityQueue<>(
            (a, b) -> compare(a.mainRevision, a.subRevision, b.mainRevision, b.subRevision));
    for (int i = 0; i < runs.size(); i++) {
      readers.add(new RunReader(runs.get(i), rows.slice(i * bufferBytes, bufferBytes)));
    }
    for (RunReader reader = readers.poll(); reader != null; reader = readers.poll()) {
      consumer.accept(reader.next());
      if (reader.remaining > 0) {
        readers.add(reader);
      }
    }
  }

  /// Reads a run sequentially. `main` and `sub` hold the revision of the next version.
  private final class RunReader {
    private final ByteBuffer buffer;
    private long position; // file offset of the first unbuffered byte
    private int remaining;
    private long mainRevision;
    private int subRevision;

    RunReader(Run run, ByteBuffer buffer) throws IOException {
      this.buffer = buffer.limit(0);
      this.position = run.fileOffset();
      this.remaining = run.count();
      readRevision();
    }

    /// Leaves the rest of the row header in the buffer.
    private void readRevision() throws IOException {
      while (buffer.remaining() < HEADER_BYTES) {
        refill();
      }
      mainRevision = buffer.getLong();
      subRevision = buffer.getInt();
    }

    Entry next() throws IOException {
      byte[] key = new byte[buffer.getInt()];
      byte[] payload = new byte[buffer.getInt()];
      readFully(key);
      readFully(payload);
      remaining--;
      if (remaining > 0) {
        readRevision();
      }
      return new Entry(key, payload);
    }

    private void readFully(byte[] target) throws IOException {
      for (int offset = 0; offset < target.length; ) {
        if (!buffer.hasRemaining()) {
          refill();
        }
        int bytes = Math.min(buffer.remaining(), target.length - offset);
        buffer.get(target, offset, bytes);
        offset += bytes;
      }
    }

    private void refill() throws IOException {
      int bytes = file.read(buffer.compact(), position);
      if (bytes < 0) {
        throw new EOFException("unexpected end of sort spill file");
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
