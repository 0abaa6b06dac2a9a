package io.kvorum.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/// Classifies the bytes after the last valid frame of the last segment (raft-W10) as empty, a torn
/// write, or corruption of previously durable data.
///
/// A disk writes each 512-byte sector atomically but in any order, and a killed process may have
/// written any number of bytes. A torn write therefore leaves a frame that is missing its end or a
/// whole sector, and the missing range reads as zeros (see [Sectors]). A frame that has all its
/// sectors but fails verification was corrupted afterward, as was one that a later frame records as
/// synced.
final class TornTail {
  private static final int MAX_RETAINED_COPIES = 8;

  private final SegmentReader reader;
  private final long offset;
  private final long missingSequence;

  /// Inspects the tail at `offset`, where no valid frame with sequence number `missingSequence` was
  /// found.
  TornTail(SegmentReader reader, long offset, long missingSequence) {
    this.reader = reader;
    this.offset = offset;
    this.missingSequence = missingSequence;
  }

  /// Returns the end offset of the torn write, or `offset` if there is none.
  ///
  /// @throws UnusableLogException if durable data is corrupt
  long validate() throws IOException {
    if (missingSequence <= reader.header().syncedSequence()) {
      throw corruption("batch " + missingSequence + " was synced, but is missing");
    }
    long end = findDataEnd();
    if (end > offset) {
      checkNotSynced(end);
      checkTornWrite(end);
    }
    return end;
  }

  /// Saves a durable copy of `[offset, end)` so that an operator can inspect the truncated bytes.
  void copyTo(LogFiles files, long end) throws IOException {
    String name = LogFileNames.torn(reader.header().number(), offset);
    List<String> copies =
        files.list().stream()
            .filter(other -> other.startsWith(LogFileNames.TORN_PREFIX))
            .sorted()
            .toList();
    for (int i = 0; i <= copies.size() - MAX_RETAINED_COPIES; i++) {
      files.delete(copies.get(i));
    }
    String temporary = name + LogFileNames.TEMP_SUFFIX;
    try (LogFile copy = files.create(temporary)) {
      for (long position = offset; position < end; position += Sectors.DATA_BYTES) {
        int bytes = (int) Math.min(Sectors.DATA_BYTES, end - position);
        copy.writeFully(reader.view(position, bytes), position - offset);
      }
      copy.forceAll();
    }
    files.rename(temporary, name);
    files.forceDirectory();
  }

  private long findDataEnd() throws IOException {
    long end = offset;
    for (long position = offset; position < reader.dataBytes(); ) {
      int bytes = (int) (Math.min(sectorEnd(position), reader.dataBytes()) - position);
      ByteBuffer sector = reader.view(position, bytes);
      if (!FrameLayout.isZero(sector, 0, bytes)) {
        int last = bytes - 1;
        while (sector.get(last) == 0) {
          last--;
        }
        end = position + last + 1;
      }
      position += bytes;
    }
    return end;
  }

  /// raft-W10 (a): fails if a later valid frame records the missing one as synced. This includes a
  /// clean-shutdown frame, which is written only after everything else is synced.
  private void checkNotSynced(long end) throws IOException {
    for (long position = offset + FrameLayout.ALIGNMENT;
        position + FrameLayout.HEADER_BYTES <= end;
        position += FrameLayout.ALIGNMENT) {
      if (reader.view(position, FrameLayout.HEADER_BYTES).getInt(0) > 0
          && reader.readFrame(position) instanceof SegmentReader.ReadResult.Frame laterFrame
          && laterFrame.syncedSequence() >= missingSequence) {
        throw corruption(
            "batch %d is corrupt, but batch %d records it as synced"
                .formatted(missingSequence, laterFrame.sequence()));
      }
    }
  }

  /// raft-W10 (b) and (c): fails unless part of the frame is missing, as it would be after a torn
  /// write.
  private void checkTornWrite(long end) throws IOException {
    long firstSectorEnd = Math.min(sectorEnd(offset), reader.dataBytes());
    boolean hasNoRecords = end <= offset + FrameLayout.HEADER_BYTES;
    if (hasNoRecords || isZero(offset, firstSectorEnd)) {
      return;
    }
    boolean isFileTruncated = reader.dataBytes() < Sectors.dataBytes(reader.header().capacity());
    if (offset + FrameLayout.HEADER_BYTES > reader.dataBytes()) {
      requireTorn(isFileTruncated, "the header extends past the end of the segment");
      return;
    }
    ByteBuffer header = reader.view(offset, FrameLayout.HEADER_BYTES);
    if (!reader.isValidHeader(header)) {
      long headerEnd = offset + FrameLayout.HEADER_BYTES;
      requireTorn(
          firstSectorEnd < headerEnd && isZero(firstSectorEnd, headerEnd), "invalid header");
      return;
    }
    long frameEnd = offset + FrameLayout.frameBytes(header.getInt(0));
    int zeroSectors = header.getInt(FrameLayout.ZERO_SECTORS_OFFSET);
    if (frameEnd > reader.dataBytes()) {
      requireTorn(isFileTruncated, "it extends past the end of the segment");
      return;
    }
    requireTorn(isMissingSector(firstSectorEnd, frameEnd, zeroSectors), "no sectors are missing");
  }

  private boolean isMissingSector(long from, long frameEnd, int zeroSectors) throws IOException {
    if (isZero(frameEnd - 1, frameEnd)) {
      return true;
    }
    int zeros = 0;
    for (long position = from; position < frameEnd; position += Sectors.DATA_BYTES) {
      if (isZero(position, Math.min(position + Sectors.DATA_BYTES, frameEnd))) {
        if (position < offset + FrameLayout.HEADER_BYTES) {
          return true;
        }
        zeros++;
      }
    }
    return zeros > zeroSectors;
  }

  private void requireTorn(boolean isTorn, String detail) throws UnusableLogException {
    if (!isTorn) {
      throw corruption(
          "batch %d is corrupt, not a torn write: %s".formatted(missingSequence, detail));
    }
  }

  private boolean isZero(long from, long to) throws IOException {
    int bytes = (int) (to - from);
    return FrameLayout.isZero(reader.view(from, bytes), 0, bytes);
  }

  private static long sectorEnd(long position) {
    return Sectors.nextBoundary(position + 1);
  }

  private UnusableLogException corruption(String detail) {
    return UnusableLogException.corrupt(reader.name() + " at " + offset, detail);
  }
}
