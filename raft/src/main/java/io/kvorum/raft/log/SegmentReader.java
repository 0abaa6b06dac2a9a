package io.kvorum.raft.log;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/// Reads and verifies the frames of one segment sequentially, using a bounded buffer.
///
/// It does not interpret failures. [TornTail] decides whether a missing or invalid frame is the end
/// of the log, a torn write, or corruption.
final class SegmentReader implements Closeable {
  private static final int WINDOW_BYTES = 128 << 10;

  private final LogFile file;
  private final SegmentHeader header;
  private final int salt;
  private final long dataBytes;
  private byte[] array = {};
  private ByteBuffer window = ByteBuffer.wrap(array);
  private long windowOffset;

  private SegmentReader(LogFile file, SegmentHeader header, long dataBytes) {
    this.file = file;
    this.header = header;
    this.salt = header.salt();
    this.dataBytes = dataBytes;
  }

  /// Opens segment `number` and validates its header.
  static SegmentReader open(LogFiles files, long number) throws IOException {
    String name = LogFileNames.segment(number);
    LogFile file = files.openForRead(name);
    try {
      long fileBytes = file.size();
      if (fileBytes < SegmentHeader.BYTES) {
        throw UnusableLogException.corrupt(name, "truncated to " + fileBytes + " bytes");
      }
      ByteBuffer bytes = ByteBuffer.allocate(SegmentHeader.BYTES);
      file.readFully(bytes, 0);
      SegmentHeader header = SegmentHeader.decode(bytes.flip(), name);
      if (header.number() != number) {
        throw UnusableLogException.corrupt(name, "header has segment number " + header.number());
      }
      return new SegmentReader(file, header, Sectors.dataBytes(fileBytes));
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  /// The result of reading at a possible frame boundary.
  sealed interface ReadResult {
    /// A frame with valid checksums.
    ///
    /// @param records a view that is valid only until the next read
    /// @param end the offset of the next frame
    /// @param chainChecksum the chained checksum in the trailer
    record Frame(
        long sequence,
        long syncedSequence,
        int payloadBytes,
        ByteBuffer records,
        long end,
        int checksum,
        int chainChecksum)
        implements ReadResult {
      /// Whether this frame has the expected sequence number and continues the given checksum
      /// chain.
      boolean isSuccessorOf(int previousChainChecksum, long expectedSequence) {
        return sequence == expectedSequence
            && chainChecksum == Checksum.chain(previousChainChecksum, checksum);
      }
    }

    /// There is no valid frame at this offset.
    record NoFrame() implements ReadResult {}
  }

  /// Reads the frame at `offset`, if there is a valid one.
  ReadResult readFrame(long offset) throws IOException {
    if (offset + FrameLayout.HEADER_BYTES > dataBytes) {
      return new ReadResult.NoFrame();
    }
    ByteBuffer frameHeader = view(offset, FrameLayout.HEADER_BYTES);
    if (!isValidHeader(frameHeader)) {
      return new ReadResult.NoFrame();
    }
    if (frameHeader.getInt(FrameLayout.KIND_OFFSET) != FrameLayout.KIND_BATCH) {
      throw new UnusableLogException(
          UnusableLogException.Reason.UNSUPPORTED_FORMAT,
          "%s: unknown frame kind %d at offset %d"
              .formatted(name(), frameHeader.getInt(FrameLayout.KIND_OFFSET), offset));
    }
    int payloadBytes = frameHeader.getInt(0);
    long frameBytes = FrameLayout.frameBytes(payloadBytes);
    if (offset + frameBytes > dataBytes) {
      return new ReadResult.NoFrame();
    }
    ByteBuffer frame = view(offset, Math.toIntExact(frameBytes));
    int trailer = frame.limit() - FrameLayout.TRAILER_BYTES;
    int checksum = frame.getInt(trailer);
    boolean isComplete = frame.get(frame.limit() - 1) != 0; // see Checksum#chain
    if (!isComplete || checksum != Checksum.computeSalted(salt, frame.slice(0, trailer))) {
      return new ReadResult.NoFrame();
    }
    return new ReadResult.Frame(
        frame.getLong(FrameLayout.SEQUENCE_OFFSET),
        frame.getLong(FrameLayout.SYNCED_OFFSET),
        payloadBytes,
        frame.slice(FrameLayout.HEADER_BYTES, payloadBytes),
        offset + frameBytes,
        checksum,
        frame.getInt(trailer + Integer.BYTES));
  }

  /// Whether `frameHeader` is a frame header with a valid header checksum.
  boolean isValidHeader(ByteBuffer frameHeader) {
    return frameHeader.getInt(0) > 0
        && frameHeader.getInt(FrameLayout.HEADER_CHECKSUM_OFFSET)
            == Checksum.computeSalted(
                salt, frameHeader.slice(0, FrameLayout.HEADER_CHECKSUM_OFFSET));
  }

  /// Returns a view of the bytes `[offset, offset + bytes)`, which must be within the file. Valid
  /// only until the next call.
  ByteBuffer view(long offset, int bytes) throws IOException {
    if (offset < windowOffset || offset + bytes > windowOffset + window.limit()) {
      load(offset, bytes);
    }
    return window.slice((int) (offset - windowOffset), bytes);
  }

  SegmentHeader header() {
    return header;
  }

  /// The offset at which the file ends.
  long dataBytes() {
    return dataBytes;
  }

  String name() {
    return LogFileNames.segment(header.number());
  }

  @Override
  public void close() throws IOException {
    file.close();
  }

  private void load(long offset, int bytes) throws IOException {
    long start = offset - offset % Sectors.DATA_BYTES;
    int capacity =
        Math.toIntExact(Math.max(WINDOW_BYTES, Sectors.fileBytes(offset + bytes - start)));
    if (array.length < capacity || (capacity == WINDOW_BYTES && array.length > capacity)) {
      array = new byte[capacity];
    }
    long count = Math.min(array.length / Sectors.BYTES, (dataBytes - start) / Sectors.DATA_BYTES);
    window = Sectors.read(file, salt, start, (int) count, array);
    windowOffset = start;
  }
}
