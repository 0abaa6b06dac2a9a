package io.kvorum.server.service.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.WireFormat;
import io.kvorum.server.pipeline.SpillDirectory.SortedFile;
import io.kvorum.server.response.Piece;
import java.io.IOException;
import java.io.UncheckedIOException;

/// A part of a [SegmentedMessage], whose length is known before it is written.
sealed interface Segment {
  long sizeBytes();

  /// Bytes on the heap: headers, counts, and the framing of nested messages.
  record Fixed(ByteString bytes) implements Segment {
    static Fixed of(MessageLite fields) {
      return new Fixed(fields.toByteString());
    }

    /// Returns the tag and the length that precede a nested message.
    static Fixed prefix(int field, int length) {
      byte[] bytes =
          new byte
              [CodedOutputStream.computeTagSize(field)
                  + CodedOutputStream.computeUInt32SizeNoTag(length)];
      CodedOutputStream out = CodedOutputStream.newInstance(bytes);
      try {
        out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        out.writeUInt32NoTag(length);
      } catch (IOException e) {
        throw new UncheckedIOException("unexpected I/O error writing to a byte array", e);
      }
      return new Fixed(ByteString.copyFrom(bytes));
    }

    @Override
    public long sizeBytes() {
      return bytes.size();
    }
  }

  /// Key-values that were encoded into the first piece while they were measured.
  record Ahead(Piece.Ahead bytes, long sizeBytes) implements Segment {}

  /// Bytes that are read as they are written. A write can end anywhere.
  non-sealed interface Streamed extends Segment {
    /// Writes the bytes in `[from, to)`. Each call must start where the previous one has ended.
    void writeTo(CodedOutputStream out, long from, long to) throws IOException;

    /// Returns the size of the position that is kept between two writes.
    int heapBytes();
  }

  /// Fields that are already encoded in a file.
  record InFile(SortedFile file) implements Streamed {
    @Override
    public long sizeBytes() {
      return file.sizeBytes();
    }

    @Override
    public void writeTo(CodedOutputStream out, long from, long to) throws IOException {
      out.writeRawBytes(file.read(from, (int) (to - from)));
    }

    @Override
    public int heapBytes() {
      return 0;
    }
  }
}
