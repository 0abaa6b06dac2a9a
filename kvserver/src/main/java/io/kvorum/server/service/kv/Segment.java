package io.kvorum.server.service.kv;

import com.google.protobuf.ByteString;
import io.kvorum.server.response.Piece;

/// A part of a [SegmentedMessage], whose length is known before it is written.
sealed interface Segment permits Segment.Fixed, Segment.Ahead, ScannedSegment {
  long sizeBytes();

  /// Bytes on the heap: headers, counts, and the framing of nested messages.
  record Fixed(ByteString bytes) implements Segment {
    @Override
    public long sizeBytes() {
      return bytes.size();
    }
  }

  /// Key-values that were encoded into the first piece while they were measured.
  record Ahead(Piece.Ahead bytes, long sizeBytes) implements Segment {}
}
