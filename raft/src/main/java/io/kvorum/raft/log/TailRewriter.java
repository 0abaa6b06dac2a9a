package io.kvorum.raft.log;

import io.kvorum.raft.log.LogScan.Position;
import io.kvorum.raft.log.SegmentReader.ReadResult;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/// Rewrites the log's tail into a new segment that is synced before it is renamed into place
/// (raft-W9). Frames found after a crash might exist only in the page cache, and another fsync of
/// the old file could report success without writing them.
///
/// A short last segment is rewritten in full and replaced by a rename, so repeated crashes leave
/// only one small segment. A long one is split at its first unsynced frame, and the new segment's
/// header records that offset.
final class TailRewriter {
  private static final String TEMP_FILE = "rewrite" + LogFileNames.TEMP_SUFFIX;

  private final LogFiles files;
  private final LogOptions options;
  private final List<SegmentHeader> headers;
  private final LogScan scan;
  private final FrameBuffer buffer = new FrameBuffer();

  TailRewriter(LogFiles files, LogOptions options, List<SegmentHeader> headers, LogScan scan) {
    this.files = files;
    this.options = options;
    this.headers = headers;
    this.scan = scan;
  }

  void run() throws IOException {
    if (scan.end().offset() <= options.firstSegmentBytes()) {
      replaceLastSegment();
    } else {
      moveTailToNewSegment();
    }
  }

  private void replaceLastSegment() throws IOException {
    SegmentHeader oldHeader = scan.lastHeader();
    SegmentHeader newHeader =
        new SegmentHeader(
            oldHeader.identity(),
            capacity(scan.end().offset()),
            oldHeader.number(),
            oldHeader.previous(),
            oldHeader.firstSequence(),
            scan.end().sequence() - 1,
            oldHeader.start());
    try (ActiveSegment segment = createSegment(newHeader)) {
      copy(segment, Position.startOf(oldHeader));
      segment.publish(files, TEMP_FILE);
    }
  }

  private void moveTailToNewSegment() throws IOException {
    Position from = scan.firstUnsynced();
    LogContents syncedContents = LogScan.scanUpTo(files, headers, from.offset()).contents();
    SegmentHeader oldHeader = scan.lastHeader();
    int splitOffset = Math.toIntExact(from.offset());
    SegmentHeader newHeader =
        new SegmentHeader(
            oldHeader.identity(),
            capacity(scan.end().offset() - from.offset()),
            oldHeader.number() + 1,
            syncedContents.last(),
            from.sequence(),
            scan.end().sequence(), // one more, for the preamble frame
            new SegmentHeader.Boundary(splitOffset, from.chainChecksum()));
    try (ActiveSegment segment = createSegment(newHeader)) {
      SegmentPreamble.put(segment, syncedContents);
      copy(segment, from);
      segment.publish(files, TEMP_FILE);
    }
    try (LogFile oldSegment = files.open(LogFileNames.segment(oldHeader.number()))) {
      oldSegment.truncate(Sectors.fileBytes(splitOffset)); // reclaims the unused space
    }
  }

  private ActiveSegment createSegment(SegmentHeader newHeader) throws IOException {
    LogFile preallocatedFile =
        SegmentPreallocator.createZeroFilled(files, TEMP_FILE, newHeader.capacity());
    return ActiveSegment.create(preallocatedFile, newHeader, buffer);
  }

  /// Copies the records of all frames from `from` to the end, one frame at a time.
  private void copy(ActiveSegment target, Position from) throws IOException {
    try (SegmentReader reader = SegmentReader.open(files, scan.lastHeader().number())) {
      long position = from.offset();
      while (position < scan.end().offset()) {
        if (!(reader.readFrame(position) instanceof ReadResult.Frame frame)) {
          throw UnusableLogException.corrupt(
              reader.name() + " at " + position, "the segment changed while being read");
        }
        ByteBuffer records = target.startFrame(frame.payloadBytes());
        records.put(frame.records());
        target.finishFrame();
        target.write();
        position = frame.end();
      }
    }
  }

  private int capacity(long usedBytes) {
    long bytes = SegmentHeader.BYTES + usedBytes + options.firstSegmentBytes();
    return Math.toIntExact(Sectors.fileBytes(bytes));
  }
}
