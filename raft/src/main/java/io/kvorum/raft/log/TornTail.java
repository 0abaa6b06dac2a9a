package io.kvorum.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/// Classifies the bytes after the last valid frame of the last segment (raft-W10) as empty, a torn
/// write, or corruption of previously durable data.
///
/// A disk writes each 512-byte sector atomically but in any order, and a killed process may have
/// written any number of bytes. A torn write therefore leaves a frame that is missing its end or a
/// whole sector, and the missing range reads as the zeros of the preallocated file. A frame that
/// has all its sectors but fails verification was corrupted afterward, as was one that a later
/// frame records as synced.
final class TornTail {
  private static final int COPIES_KEPT = 8;

  private final SegmentReader reader;
  private final long offset;
  private final long missingSequence;

  /// Inspects the tail at `offset`, where no valid frame with sequence `missingSequence` was found.
  TornTail(SegmentReader reader, long offset, long missingSequence) {
    this.reader = reader;
    this.offset = offset;
    this.missingSequence = missingSequence;
  }

  /// Returns the end offset of the torn write, or `offset` if there is none.
  ///
  /// @throws UnusableLogException if durable data is corrupt
  long judge() throws IOException {
    if (missingSequence <= reader.header().syncedSequence()) {
      throw damaged("batch " + missingSequence + " was synced, but is missing");
    }
    long end = endOfNonZero();
    if (end > offset) {
      refuseIfSynced(end);
      refuseUnlessInterrupted(end);
    }
    return end;
  }

  /// Saves a durable copy of `[offset, end)` so that an operator can inspect the truncated bytes.
  void copyTo(LogFiles files, long end) throws IOException {
    String name = SegmentName.torn(reader.header().number(), offset);
    List<String> copies =
        files.list().stream().filter(other -> other.startsWith(SegmentName.TORN)).sorted().toList();
    for (int i = 0; i <= copies.size() - COPIES_KEPT; i++) {
      files.delete(copies.get(i));
    }
    String temporary = name + SegmentName.TEMPORARY;
    try (LogFile copy = files.create(temporary)) {
      for (long at = offset; at < end; at += FrameLayout.SECTOR_BYTES) {
        int bytes = (int) Math.min(FrameLayout.SECTOR_BYTES, end - at);
        copy.writeFully(reader.view(at, bytes), at - offset);
      }
      copy.forceAll();
    }
    files.rename(temporary, name);
    files.forceDirectory();
  }

  private long endOfNonZero() throws IOException {
    long end = offset;
    for (long at = offset; at < reader.fileBytes(); ) {
      int bytes = (int) (Math.min(sectorEnd(at), reader.fileBytes()) - at);
      ByteBuffer sector = reader.view(at, bytes);
      if (!FrameLayout.isZero(sector, 0, bytes)) {
        int last = bytes - 1;
        while (sector.get(last) == 0) {
          last--;
        }
        end = at + last + 1;
      }
      at += bytes;
    }
    return end;
  }

  /// raft-W10 (a): fails if a later valid frame records the missing one as synced. This includes a
  /// clean-close frame, which is written only after everything else is synced.
  private void refuseIfSynced(long end) throws IOException {
    for (long at = offset + FrameLayout.ALIGNMENT;
        at + FrameLayout.HEADER_BYTES <= end;
        at += FrameLayout.ALIGNMENT) {
      if (reader.view(at, FrameLayout.HEADER_BYTES).getInt(0) > 0
          && reader.at(at) instanceof SegmentReader.Found.Frame later
          && later.syncedSequence() >= missingSequence) {
        throw damaged(
            "batch %d is damaged, but batch %d records it as synced"
                .formatted(missingSequence, later.sequence()));
      }
    }
  }

  /// raft-W10 (b) and (c): fails unless part of the frame is missing, as it would be after a torn
  /// write.
  private void refuseUnlessInterrupted(long end) throws IOException {
    long firstShareEnd = Math.min(sectorEnd(offset), reader.fileBytes());
    boolean wroteNoRecord = end <= offset + FrameLayout.HEADER_BYTES;
    if (wroteNoRecord || isZero(offset, firstShareEnd)) {
      return;
    }
    boolean endsEarly = reader.fileBytes() < reader.header().capacity();
    if (offset + FrameLayout.HEADER_BYTES > reader.fileBytes()) {
      refuseUnless(endsEarly, "its header does not fit");
      return;
    }
    ByteBuffer head = reader.view(offset, FrameLayout.HEADER_BYTES);
    if (!reader.isHeader(head)) {
      long headEnd = offset + FrameLayout.HEADER_BYTES;
      refuseUnless(
          firstShareEnd < headEnd && isZero(firstShareEnd, headEnd), "its header is damaged");
      return;
    }
    long frameEnd = offset + FrameLayout.frameBytes(head.getInt(0));
    int zeroSectors = head.getInt(FrameLayout.ZERO_SECTORS_AT);
    if (frameEnd > reader.fileBytes()) {
      refuseUnless(endsEarly, "it is longer than the segment");
      return;
    }
    refuseUnless(lacksASector(firstShareEnd, frameEnd, zeroSectors), "no part of it is missing");
  }

  private boolean lacksASector(long from, long frameEnd, int zeroSectors) throws IOException {
    if (isZero(frameEnd - 1, frameEnd)) {
      return true;
    }
    int zeros = 0;
    for (long at = from; at < frameEnd; at += FrameLayout.SECTOR_BYTES) {
      if (isZero(at, Math.min(at + FrameLayout.SECTOR_BYTES, frameEnd))) {
        if (at < offset + FrameLayout.HEADER_BYTES) {
          return true;
        }
        zeros++;
      }
    }
    return zeros > zeroSectors;
  }

  private void refuseUnless(boolean interrupted, String what) throws UnusableLogException {
    if (!interrupted) {
      throw damaged(
          "batch %d is damaged and not just incomplete: %s".formatted(missingSequence, what));
    }
  }

  private boolean isZero(long from, long to) throws IOException {
    int bytes = (int) (to - from);
    return FrameLayout.isZero(reader.view(from, bytes), 0, bytes);
  }

  private static long sectorEnd(long at) {
    return FrameLayout.nextSector(at + 1);
  }

  private UnusableLogException damaged(String what) {
    return UnusableLogException.corrupt(reader.name() + " at " + offset, what);
  }
}
