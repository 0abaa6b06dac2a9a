package io.kvorum.raft.log;

import io.kvorum.raft.log.LogScan.Position;
import io.kvorum.raft.log.SegmentReader.Found;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/// Rewrites the log's tail into a new segment that is synced before it is renamed into place
/// (raft-W9). Frames found after a crash might exist only in the page cache, and another fsync of
/// the old file could report success without writing them.
///
/// A short last segment is rewritten in full and replaced by a rename, so repeated crashes leave
/// only one small segment. A long one is cut at its first unsynced frame, and the new segment's
/// header records that offset.
final class TailRewrite {
  private static final String TEMPORARY = "rewrite" + SegmentName.TEMPORARY;

  private final LogFiles files;
  private final LogOptions options;
  private final List<SegmentHeader> headers;
  private final LogScan scan;
  private final FrameBuffer buffer = new FrameBuffer();

  TailRewrite(LogFiles files, LogOptions options, List<SegmentHeader> headers, LogScan scan) {
    this.files = files;
    this.options = options;
    this.headers = headers;
    this.scan = scan;
  }

  void run() throws IOException {
    if (scan.end().offset() <= options.firstSegmentBytes()) {
      replaceLast();
    } else {
      continueAfterLast();
    }
  }

  private void replaceLast() throws IOException {
    SegmentHeader old = scan.lastHeader();
    SegmentHeader fresh =
        new SegmentHeader(
            old.identity(),
            capacity(scan.end().offset()),
            old.number(),
            old.previous(),
            old.firstSequence(),
            scan.end().sequence() - 1,
            old.start());
    try (ActiveSegment segment = begin(fresh)) {
      copy(segment, Position.startOf(old));
      segment.publish(files, TEMPORARY);
    }
  }

  private void continueAfterLast() throws IOException {
    Position from = scan.firstUnsynced();
    LogContents before = LogScan.before(files, headers, from.offset()).contents();
    SegmentHeader old = scan.lastHeader();
    int junction = Math.toIntExact(from.offset());
    SegmentHeader fresh =
        new SegmentHeader(
            old.identity(),
            capacity(scan.end().offset() - from.offset()),
            old.number() + 1,
            before.last(),
            from.sequence(),
            scan.end().sequence(), // one more, for the opening frame
            new SegmentHeader.Junction(junction, from.chain()));
    try (ActiveSegment segment = begin(fresh)) {
      OpeningFrame.put(segment, before);
      copy(segment, from);
      segment.publish(files, TEMPORARY);
    }
    try (LogFile shortened = files.open(SegmentName.of(old.number()))) {
      shortened.truncate(junction); // reclaims the unused space
    }
  }

  private ActiveSegment begin(SegmentHeader fresh) throws IOException {
    LogFile blank = SegmentSupply.makeBlank(files, TEMPORARY, fresh.capacity());
    return ActiveSegment.begin(blank, fresh, buffer);
  }

  /// Copies the records of all frames from `from` to the end, one frame at a time.
  private void copy(ActiveSegment target, Position from) throws IOException {
    try (SegmentReader reader = SegmentReader.open(files, scan.lastHeader().number())) {
      long at = from.offset();
      while (at < scan.end().offset()) {
        if (!(reader.at(at) instanceof Found.Frame frame)) {
          throw UnusableLogException.corrupt(
              reader.name() + " at " + at, "the segment changed while being read");
        }
        ByteBuffer records = target.startFrame(frame.payloadBytes());
        records.put(frame.records());
        target.finishFrame();
        target.write();
        at = frame.end();
      }
    }
  }

  private int capacity(long usedBytes) {
    long room = SegmentHeader.BYTES + usedBytes + options.firstSegmentBytes();
    return Math.toIntExact(FrameLayout.nextSector(room));
  }
}
