package io.kvorum.mvcc.sort;

import io.kvorum.common.PrivateFiles;
import io.kvorum.common.Threads;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A stable external merge sort that orders rows by the unsigned bytes of their keys.
///
/// Rows are collected in one buffer, while a `sort` thread sorts the other and spills it to a file
/// as a run. The runs are then combined in a k-way merge, each through a small buffer. The merge
/// holds the start of the next key of every run, and compares the rest of long keys in the file.
/// Rows have the same layout in memory and on disk:
///
/// ```
/// key size 4 B | payload size 4 B | key | payload
/// ```
///
/// Most comparisons need only an *abbreviated key*, the eight bytes after the prefix that all keys
/// share, which avoids random access to the buffer.
///
/// Not thread-safe. After a failure, it can only be closed.
public final class ExternalSorter implements Closeable {
  /// The longest key that the merge holds whole.
  public static final int MAX_KEY_BYTES = 1 << 10;

  /// 8 MiB, or less on a small heap.
  public static final int DEFAULT_BUFFER_BYTES =
      (int) Math.min(8 << 20, Runtime.getRuntime().maxMemory() / 32);

  private static final int HEADER_BYTES = 2 * Integer.BYTES;
  private static final int INDEX_BYTES_PER_ROW = 40;
  private static final int MIN_IO_BYTES = 4 << 10;
  private static final int MAX_IO_BYTES = 256 << 10;

  private final FileChannel file;
  private final OutputStream out;
  private final int bufferBytes;
  private final SpillCheck spillCheck;
  private final List<Run> runs = new ArrayList<>();
  private RowBuffer filling = new RowBuffer();
  private RowBuffer spilling = new RowBuffer(); // belongs to the `sort` thread during `spill`
  private CompletableFuture<Void> spill = CompletableFuture.completedFuture(null);
  private long fileBytes;
  private int direction = 1; // the sign of a comparison
  private byte @Nullable [] sharedPrefix; // of all keys so far

  /// Receives the size of each run before it is written, and can throw to abort the sort.
  @FunctionalInterface
  public interface SpillCheck {
    void beforeSpill(int bytes) throws IOException;
  }

  @SuppressWarnings("ArrayRecordComponent") // short-lived and never compared
  public record Row(byte[] key, byte[] payload) {}

  /// A sorted run in the spill file.
  private record Run(long fileOffset, int count) {}

  /// @param path a temporary file to create; it is deleted on [#close] or when the process exits
  /// @param bufferBytes the size of each of the two buffers
  /// @param output returns the stream through which the file is written
  public ExternalSorter(
      Path path, int bufferBytes, Function<FileChannel, OutputStream> output, SpillCheck spillCheck)
      throws IOException {
    this.bufferBytes = bufferBytes;
    this.spillCheck = spillCheck;
    this.file =
        PrivateFiles.open(
            path,
            StandardOpenOption.CREATE_NEW,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE);
    this.out = new BufferedOutputStream(output.apply(file), MAX_IO_BYTES);
  }

  /// Sorts the largest key first. Equal keys still stay in the order in which they were added. Must
  /// be called before any row is added.
  public void reverseOrder() {
    direction = -1;
  }

  /// Adds a row whose payload is the concatenation of `parts`.
  public void add(byte[] key, byte[]... parts) throws IOException {
    int payloadBytes = 0;
    for (byte[] part : parts) {
      payloadBytes += part.length;
    }
    int size = HEADER_BYTES + key.length + payloadBytes;
    if (size > bufferBytes - filling.usedBytes()) {
      startSpill();
    }
    if (filling.index.isEmpty() && filling.rows.capacity() < Math.max(size, bufferBytes)) {
      filling.rows = ByteBuffer.allocate(Math.max(size, bufferBytes));
    }
    filling.add(key, payloadBytes, parts);
    int mismatch = sharedPrefix == null ? key.length : Arrays.mismatch(sharedPrefix, key);
    if (sharedPrefix == null || (mismatch >= 0 && mismatch < sharedPrefix.length)) {
      sharedPrefix = Arrays.copyOf(key, Math.min(mismatch, MAX_KEY_BYTES - Long.BYTES));
    }
  }

  private int sharedBytes() {
    return sharedPrefix == null ? 0 : sharedPrefix.length;
  }

  /// Returns the first eight bytes of `[from, end)`, padded with zeros. Keys whose results differ
  /// have the same order as those.
  private static long abbreviate(byte[] bytes, int from, int end) {
    long result = 0;
    for (int i = from; i < from + Long.BYTES; i++) {
      result = result << Byte.SIZE | (i < end ? Byte.toUnsignedInt(bytes[i]) : 0);
    }
    return result;
  }

  private void startSpill() throws IOException {
    awaitSpill();
    RowBuffer full = filling;
    if (full.index.isEmpty()) {
      return;
    }
    spillCheck.beforeSpill(full.rows.position());
    runs.add(new Run(fileBytes, full.index.size()));
    fileBytes += full.rows.position();
    filling = spilling;
    spilling = full;
    int sharedBytes = sharedBytes();
    spill =
        CompletableFuture.runAsync(
            () -> full.drainTo(out, sharedBytes, direction), Threads.threadPerTask("sort"));
  }

  private void awaitSpill() throws IOException {
    try {
      spill.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof UncheckedIOException failure) {
        throw failure.getCause();
      }
      throw e;
    }
  }

  /// The rows of one run, before they are sorted.
  private static final class RowBuffer {
    private final List<Location> index = new ArrayList<>();
    private ByteBuffer rows = ByteBuffer.allocate(0);

    private static final class Location {
      final int start;
      final int keyEnd;
      final int end;
      long abbreviatedKey;

      Location(int start, int keyEnd, int end) {
        this.start = start;
        this.keyEnd = keyEnd;
        this.end = end;
      }
    }

    int usedBytes() {
      return rows.position() + INDEX_BYTES_PER_ROW * index.size();
    }

    void add(byte[] key, int payloadBytes, byte[][] parts) {
      int start = rows.position();
      int keyEnd = rows.putInt(key.length).putInt(payloadBytes).put(key).position();
      for (byte[] part : parts) {
        rows.put(part);
      }
      index.add(new Location(start, keyEnd, rows.position()));
    }

    @SuppressWarnings("ByteBufferBackingArray") // `rows` is array-backed with offset 0
    void drainTo(OutputStream out, int sharedBytes, int direction) {
      byte[] bytes = rows.array();
      for (Location row : index) {
        row.abbreviatedKey = abbreviate(bytes, row.start + HEADER_BYTES + sharedBytes, row.keyEnd);
      }
      index.sort((a, b) -> direction * compareKeys(bytes, a, b));
      try {
        for (Location row : index) {
          out.write(bytes, row.start, row.end - row.start);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      index.clear();
      rows.clear();
    }

    private static int compareKeys(byte[] bytes, Location a, Location b) {
      return a.abbreviatedKey != b.abbreviatedKey
          ? Long.compareUnsigned(a.abbreviatedKey, b.abbreviatedKey)
          : Arrays.compareUnsigned(
              bytes, a.start + HEADER_BYTES, a.keyEnd, bytes, b.start + HEADER_BYTES, b.keyEnd);
    }
  }

  /// Returns all rows in order. Can be called repeatedly, but no rows can be added afterward.
  public Merge sorted() throws IOException {
    startSpill();
    awaitSpill();
    out.flush();
    filling = new RowBuffer(); // the merge gets the memory of both
    spilling = new RowBuffer();
    return new Merge();
  }

  /// One pass over the sorted rows.
  public final class Merge {
    private final PriorityQueue<RunReader> readers = new PriorityQueue<>(RunReader::orderAgainst);

    private Merge() throws IOException {
      int ioBytes =
          Math.clamp(2L * bufferBytes / Math.max(1, runs.size()), MIN_IO_BYTES, MAX_IO_BYTES);
      try {
        for (Run run : runs) {
          readers.add(new RunReader(run, ByteBuffer.allocate(ioBytes)));
        }
      } catch (UncheckedIOException e) {
        throw e.getCause();
      }
    }

    /// Returns the next row, or `null` at the end.
    public @Nullable Row next() throws IOException {
      try {
        RunReader reader = readers.poll();
        if (reader == null) {
          return null;
        }
        Row row = reader.next();
        if (reader.remaining > 0) {
          readers.add(reader);
        }
        return row;
      } catch (UncheckedIOException e) {
        throw e.getCause();
      }
    }
  }

  /// Reads a run sequentially. It reads a payload only once its row is selected, because a large
  /// one for each run might not fit on the heap.
  private final class RunReader {
    private final long runOffset;
    private final ByteBuffer buffer;
    private long position; // file offset of the first unbuffered byte
    private int remaining;
    private byte[] nextKey = {}; // at most MAX_KEY_BYTES of it
    private int unreadKeyBytes;
    private long abbreviatedKey;
    private int nextPayloadSize;

    RunReader(Run run, ByteBuffer buffer) throws IOException {
      this.runOffset = run.fileOffset();
      this.buffer = buffer.limit(0);
      this.position = run.fileOffset();
      this.remaining = run.count();
      readKey();
    }

    int orderAgainst(RunReader other) {
      int order =
          abbreviatedKey != other.abbreviatedKey
              ? Long.compareUnsigned(abbreviatedKey, other.abbreviatedKey)
              : Arrays.compareUnsigned(nextKey, other.nextKey);
      if (order == 0 && unreadKeyBytes + other.unreadKeyBytes > 0) {
        order = Arrays.compareUnsigned(peekRestOfKey(), other.peekRestOfKey());
      }
      return order != 0 ? direction * order : Long.compare(runOffset, other.runOffset);
    }

    private byte[] peekRestOfKey() {
      byte[] rest = new byte[unreadKeyBytes];
      ByteBuffer target = ByteBuffer.wrap(rest);
      try {
        while (target.hasRemaining()) {
          readAt(position - buffer.remaining() + target.position(), target);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return rest;
    }

    private void readKey() throws IOException {
      while (buffer.remaining() < HEADER_BYTES) {
        refill();
      }
      int keySize = buffer.getInt();
      nextPayloadSize = buffer.getInt();
      nextKey = readInto(new byte[Math.min(keySize, MAX_KEY_BYTES)], 0);
      unreadKeyBytes = keySize - nextKey.length;
      abbreviatedKey = abbreviate(nextKey, sharedBytes(), nextKey.length);
    }

    Row next() throws IOException {
      byte[] key =
          unreadKeyBytes == 0
              ? nextKey
              : readInto(Arrays.copyOf(nextKey, nextKey.length + unreadKeyBytes), nextKey.length);
      Row row = new Row(key, readInto(new byte[nextPayloadSize], 0));
      remaining--;
      if (remaining > 0) {
        readKey();
      }
      return row;
    }

    private byte[] readInto(byte[] target, int from) throws IOException {
      for (int offset = from; offset < target.length; ) {
        if (!buffer.hasRemaining()) {
          refill();
        }
        int bytes = Math.min(buffer.remaining(), target.length - offset);
        buffer.get(target, offset, bytes);
        offset += bytes;
      }
      return target;
    }

    private void refill() throws IOException {
      int kept = buffer.compact().position();
      readAt(position, buffer);
      position += buffer.position() - kept;
      buffer.flip();
    }

    private void readAt(long offset, ByteBuffer target) throws IOException {
      if (file.read(target, offset) < 0) {
        throw new EOFException("unexpected end of sort spill file");
      }
    }
  }

  /// Waits for the last spill, whose outcome no longer matters, and deletes the file.
  @Override
  public void close() throws IOException {
    spill.handle((result, failure) -> true).join();
    file.close();
  }
}
