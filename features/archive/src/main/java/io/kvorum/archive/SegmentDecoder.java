package io.kvorum.archive;

import com.google.protobuf.CodedInputStream;
import io.kvorum.archive.ArchiveObject.Segment;
import io.kvorum.archive.proto.SegmentRecord;
import io.kvorum.common.ErrorMessages;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Reads the records of a segment (spec/archive.md §2). Not thread-safe.
final class SegmentDecoder implements AutoCloseable {
  /// The size of the largest record to read. A few compressed bytes can expand to any size, so a
  /// forged segment could otherwise exhaust the heap. The limit is a fraction of the heap, because
  /// a record takes several times its size once it is decoded.
  static final long MAX_RECORD_BYTES = Runtime.getRuntime().maxMemory() / 4;

  private static final int MAX_VARINT_BYTES = 10;

  private final Timeline timeline;
  private final Segment segment;
  private final InputStream in;

  /// @param verified the decrypted object, which has matched its checksum. Closing the decoder
  ///   closes it
  SegmentDecoder(Timeline timeline, Segment segment, Compression compression, InputStream verified)
      throws IOException {
    this.timeline = timeline;
    this.segment = segment;
    this.in =
        new BufferedInputStream(
            segment.content().isCompressed() ? compression.decompress(verified) : verified);
  }

  /// Returns the next record, or `null` at the end.
  @Nullable SegmentRecord next() throws DamageException {
    try {
      in.mark(MAX_VARINT_BYTES);
      int first = in.read();
      long bytes =
          first < 0 ? 0 : Integer.toUnsignedLong(CodedInputStream.readRawVarint32(first, in));
      if (bytes > MAX_RECORD_BYTES) {
        throw new IOException("a record of %d bytes does not fit in the heap".formatted(bytes));
      }
      in.reset();
      return SegmentRecord.parseDelimitedFrom(in);
    } catch (IOException e) {
      throw new DamageException(
          timeline, segment, "cannot be read as a segment: " + ErrorMessages.of(e));
    }
  }

  /// Returns the time of each remaining revision, in milliseconds, or 0 if it has none.
  NavigableMap<Long, Long> readTimes() throws IOException {
    NavigableMap<Long, Long> times = new TreeMap<>();
    for (var record = next(); record != null; record = next()) {
      if (record.getRevision().getEventsCount() > 0) {
        times.put(
            record.getRevision().getEvents(0).getKv().getModRevision(),
            record.getRevision().getTimeMillis());
      }
    }
    return times;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
