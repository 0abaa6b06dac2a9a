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

/// The pairs that one read has found, encoded as they will be in the answer. They are kept while
/// the read determines the size of the answer, so no range need be read again to send it. If no
/// buffer is free, all pairs are dropped, and only their size is still counted.
///
/// Used by one thread at a time. [PinnedRead] closes it.
final class KeptPairs implements AutoCloseable {
  /// Larger values are not copied through the encoder's own buffer.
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
    // The encoder counts in an `int`. The difference is correct even after that has overflowed.
    sizeBytes += encoder.getTotalBytesWritten() - before;
  }

  /// The encoded size of all pairs that were added, including dropped ones.
  long sizeBytes() {
    return sizeBytes;
  }

  /// Whether no pairs were dropped. Ask only after all pairs have been added, because there may be
  /// no buffer for the last ones.
  boolean isWhole() {
    try {
      encoder.flush();
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory failed", e);
    }
    return whole;
  }

  /// Writes the pairs that were added between two values of [#sizeBytes()].
  void writeTo(CodedOutputStream out, long from, long to) throws IOException {
    Invariant.check(isWhole(), "the pairs up to byte %d were dropped", to);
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

  /// Drops the pairs. Further calls do nothing.
  @Override
  public void close() {
    whole = false;
    source.giveBack(buffers);
    buffers.clear();
  }

  /// Stores the output of the encoder in the buffers.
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
