package io.kvorum.server.kv;

import com.google.protobuf.CodedOutputStream;
import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.KeyValue;
import io.kvorum.replica.kv.ApiRanges;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/// Buffers a read's key-values in wire format during the sizing pass, so that the response can be
/// sent without a second scan. If the pool is exhausted, the key-values are discarded and only
/// their size is tracked.
///
/// Not thread-safe. Closed by [PinnedRead].
final class KeptPairs implements AutoCloseable {
  /// Larger values bypass the encoder's internal buffer.
  private static final int ENCODER_BYTES = 1 << 10;

  private final PairBuffers source;
  private final List<byte[]> buffers = new ArrayList<>();
  private final CodedOutputStream encoder =
      CodedOutputStream.newInstance(new Storing(), ENCODER_BYTES);
  private long sizeBytes;
  private boolean whole = true;

  KeptPairs(PairBuffers source) {
    this.source = source;
  }

  void add(KeyValue pair) {
    int before = encoder.getTotalBytesWritten();
    try {
      ApiRanges.encode(pair, encoder);
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory failed", e);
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
  boolean isWhole() {
    try {
      encoder.flush();
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory failed", e);
    }
    return whole;
  }

  /// Writes the key-values added between two values of [#sizeBytes()].
  void writeTo(CodedOutputStream out, long from, long to) throws IOException {
    Invariant.check(isWhole(), "key-values up to byte %d were discarded", to);
    long position = from;
    while (position < to) {
      int offset = offset(position);
      int length = (int) Math.min(to - position, PairBuffers.BUFFER_BYTES - offset);
      out.writeRawBytes(buffers.get((int) (position / PairBuffers.BUFFER_BYTES)), offset, length);
      position += length;
    }
  }

  private static int offset(long position) {
    return (int) (position % PairBuffers.BUFFER_BYTES);
  }

  /// Discards the key-values. Idempotent.
  @Override
  public void close() {
    whole = false;
    source.giveBack(buffers);
    buffers.clear();
  }

  /// Appends the encoder's output to the pooled buffers.
  private final class Storing extends OutputStream {
    private long stored;

    @Override
    public void write(int single) {
      write(new byte[] {(byte) single}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) {
      int left = length;
      while (left > 0 && hasRoom()) {
        int offset = offset(stored);
        int some = Math.min(left, PairBuffers.BUFFER_BYTES - offset);
        System.arraycopy(bytes, from + length - left, buffers.getLast(), offset, some);
        stored += some;
        left -= some;
      }
    }

    private boolean hasRoom() {
      if (whole && offset(stored) == 0) {
        source.take().ifPresentOrElse(buffers::add, KeptPairs.this::close);
      }
      return whole;
    }
  }
}
