package io.kvorum.server.service.kv;

import com.google.protobuf.CodedOutputStream;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.replica.kv.RangeConverter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/// Buffers a read's key-values in wire format during the sizing pass, so that the response can be
/// sent without a second scan. If the pool is exhausted or a large value was skipped, the
/// key-values are discarded and only their size is tracked.
///
/// Not thread-safe. Closed by [PinnedRead].
final class KeyValueBuffer implements AutoCloseable {
  /// Larger values bypass the encoder's internal buffer.
  private static final int ENCODER_BUFFER_BYTES = 1 << 10;

  private final ReadBufferPool pool;
  private final List<byte[]> buffers = new ArrayList<>();
  private final CodedOutputStream encoder =
      CodedOutputStream.newInstance(new PooledOutputStream(), ENCODER_BUFFER_BYTES);
  private long sizeBytes;
  private boolean complete = true;

  KeyValueBuffer(ReadBufferPool pool) {
    this.pool = pool;
  }

  /// Adds a key-value, or only its size if its value was not loaded.
  void add(RangeCursor.Preview preview) {
    if (preview.omittedBytes() == 0) {
      add(preview.kv());
    } else {
      close();
      sizeBytes += RangeConverter.encodedSize(preview);
    }
  }

  void add(StoredKeyValue kv) {
    int before = encoder.getTotalBytesWritten();
    try {
      RangeConverter.encode(kv, encoder);
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error writing to a byte array", e);
    }
    // The encoder's counter is an `int`, but the difference is correct even after it overflows.
    sizeBytes += encoder.getTotalBytesWritten() - before;
  }

  /// Returns the encoded size of all added key-values, including discarded ones.
  long sizeBytes() {
    return sizeBytes;
  }

  /// Returns whether all key-values were retained. Call only after the last one is added, because
  /// the pool can run out at any point.
  boolean isComplete() {
    try {
      encoder.flush();
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error writing to a byte array", e);
    }
    return complete;
  }

  /// Writes the buffered bytes in `[from, to)`. Both offsets must have been returned by
  /// [#sizeBytes()].
  void writeTo(CodedOutputStream out, long from, long to) throws IOException {
    Invariant.check(isComplete(), "key-values up to byte %d were discarded", to);
    long position = from;
    while (position < to) {
      int offset = offset(position);
      int length = (int) Math.min(to - position, ReadBufferPool.BUFFER_BYTES - offset);
      out.writeRawBytes(
          buffers.get((int) (position / ReadBufferPool.BUFFER_BYTES)), offset, length);
      position += length;
    }
  }

  private static int offset(long position) {
    return (int) (position % ReadBufferPool.BUFFER_BYTES);
  }

  /// Discards the key-values. Idempotent.
  @Override
  public void close() {
    complete = false;
    pool.release(buffers);
    buffers.clear();
  }

  /// Appends the encoder's output to the pooled buffers.
  private final class PooledOutputStream extends OutputStream {
    private long bytesWritten;

    @Override
    public void write(int b) {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) {
      int remaining = length;
      while (remaining > 0 && ensureCapacity()) {
        int offset = offset(bytesWritten);
        int count = Math.min(remaining, ReadBufferPool.BUFFER_BYTES - offset);
        System.arraycopy(bytes, from + length - remaining, buffers.getLast(), offset, count);
        bytesWritten += count;
        remaining -= count;
      }
    }

    private boolean ensureCapacity() {
      if (complete && offset(bytesWritten) == 0) {
        pool.tryAcquire().ifPresentOrElse(buffers::add, KeyValueBuffer.this::close);
      }
      return complete;
    }
  }
}
