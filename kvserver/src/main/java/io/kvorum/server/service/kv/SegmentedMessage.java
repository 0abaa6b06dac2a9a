package io.kvorum.server.service.kv;

import com.google.protobuf.CodedOutputStream;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.response.Piece;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/// An encoded message that is written piece by piece. A piece can end at any byte. Not thread-safe.
final class SegmentedMessage {
  /// Enough to hide the cost of a step, and to read the largest value only once.
  private static final int MAX_PIECE_BYTES = 2 << 20;

  private static final int SEGMENT_HEAP_BYTES = 128;

  private final Queue<Segment> segments; // finished ones are dropped, because each can keep a key
  private final int sizeBytes;
  private final int fixedBytes;
  private final long keyValues;
  private int writtenBytes;
  private long segmentOffset; // how much of the first segment has been written
  private boolean hasBegun;

  /// @param segments no [Segment.Ahead] may follow a [Segment.Streamed]
  /// @param keyValues how many the segments have in all
  SegmentedMessage(List<Segment> segments, long keyValues) {
    this.keyValues = keyValues;
    this.segments = new ArrayDeque<>(segments);
    this.segments.removeIf(segment -> segment.sizeBytes() == 0);
    this.fixedBytes = lengthOf(segments.stream().filter(Segment.Fixed.class::isInstance).toList());
    this.sizeBytes = lengthOf(segments);
  }

  /// Returns the total size. Fails the call if that is more than a message can have.
  static int lengthOf(List<Segment> segments) {
    long bytes = 0;
    for (Segment segment : segments) {
      bytes += segment.sizeBytes();
    }
    if (bytes > Integer.MAX_VALUE) {
      throw GrpcErrors.readResponseTooLarge(bytes).asRuntimeException();
    }
    return (int) bytes;
  }

  /// Returns the size of the [Segment.Fixed] segments.
  int fixedBytes() {
    return fixedBytes;
  }

  /// Estimates the other heap that this keeps between two pieces.
  long heapBytes() {
    return (long) segments.size() * SEGMENT_HEAP_BYTES
        + (segments.peek() instanceof Segment.Streamed current ? current.heapBytes() : 0);
  }

  /// Writes as much as the piece has room for, and returns whether any bytes remain.
  boolean writeNextTo(Piece piece) {
    if (hasBegun) {
      write(piece, (int) piece.room(Math.min(sizeBytes - writtenBytes, MAX_PIECE_BYTES)));
    } else {
      writeFirst(piece);
    }
    return writtenBytes < sizeBytes;
  }

  /// Writes everything that was encoded ahead, and the fixed bytes around it. It does not read the
  /// store, because the thread can be one for small reads.
  private void writeFirst(Piece piece) {
    int pendingBytes = 0;
    for (Segment segment : List.copyOf(segments)) {
      if (segment instanceof Segment.Ahead(var bytes, long length)) {
        write(piece, pendingBytes);
        pendingBytes = 0;
        piece.append(bytes);
        segments.remove();
        writtenBytes += (int) length;
      } else if (segment instanceof Segment.Fixed(var bytes)) {
        pendingBytes += bytes.size();
      } else {
        break;
      }
    }
    write(piece, (int) piece.room(Math.min(pendingBytes, MAX_PIECE_BYTES)));
  }

  private void write(Piece piece, int length) {
    if (!hasBegun) {
      hasBegun = true;
      piece.beginMessage(sizeBytes, keyValues, length, out -> encode(length, out));
    } else if (length > 0) {
      piece.append(length, out -> encode(length, out));
    }
  }

  private void encode(int length, CodedOutputStream out) throws IOException {
    for (long remaining = length; remaining > 0; ) {
      Segment segment = segments.element();
      long end = Math.min(segment.sizeBytes(), segmentOffset + remaining);
      if (segment instanceof Segment.Fixed(var bytes)) {
        out.writeRawBytes(bytes.substring((int) segmentOffset, (int) end));
      } else {
        ((Segment.Streamed) segment).writeTo(out, segmentOffset, end);
      }
      remaining -= end - segmentOffset;
      segmentOffset = end;
      if (end == segment.sizeBytes()) {
        segments.remove();
        segmentOffset = 0;
      }
    }
    writtenBytes += length;
  }
}
