package io.kvorum.raft.log;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.log.EntryIndex.FrameLocation;
import io.kvorum.raft.log.LogRecord.SnapshotMode;
import io.kvorum.raft.log.SegmentReader.ReadResult;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A read-only scan of all segments in order. Determines the log's contents, where it ends, and
/// which trailing frames might exist only in the page cache (spec/raft.md §3.4, raft-W9).
///
/// Only one frame is held in memory at a time.
final class LogScan {
  private final LogFiles files;
  private final List<SegmentHeader> headers;
  private final LogContents contents;
  private final EntryIndex index = new EntryIndex();
  private final Deque<Position> unsynced = new ArrayDeque<>();
  private Position end;
  private long syncedSequence;
  private boolean isCleanShutdown;
  private boolean hasTornTail;
  private long tornTailEnd;

  /// A frame boundary.
  ///
  /// @param sequence the sequence number of the next frame
  /// @param chainChecksum the chained checksum of the previous frame
  record Position(long offset, long sequence, int chainChecksum) {
    static Position startOf(SegmentHeader header) {
      return new Position(
          SegmentHeader.BYTES, header.firstSequence(), header.start().chainChecksum());
    }
  }

  private LogScan(LogFiles files, List<SegmentHeader> headers) {
    this.files = files;
    this.headers = headers;
    this.contents = new LogContents(headers.getFirst().previous());
    this.end = Position.startOf(headers.getFirst());
  }

  /// Scans the given segments to the end of the last one.
  static LogScan scanAll(LogFiles files, List<SegmentHeader> headers) throws IOException {
    return scanUpTo(files, headers, Long.MAX_VALUE);
  }

  /// Scans up to `lastEnd` in the last segment, which must be a frame boundary.
  static LogScan scanUpTo(LogFiles files, List<SegmentHeader> headers, long lastEnd)
      throws IOException {
    LogScan scan = new LogScan(files, headers);
    for (int i = 0; i < headers.size(); i++) {
      boolean isLast = i == headers.size() - 1;
      scan.scanSegment(headers.get(i), isLast ? lastEnd : headers.get(i + 1).start().previousEnd());
    }
    return scan;
  }

  LogContents contents() {
    return contents;
  }

  EntryIndex index() {
    return index;
  }

  SegmentHeader lastHeader() {
    return headers.getLast();
  }

  /// The position immediately after the last valid frame.
  Position end() {
    return end;
  }

  /// Whether the last frame marks a clean shutdown.
  boolean isCleanShutdown() {
    return isCleanShutdown;
  }

  /// The start of the first frame that might not be durable, or [#end] if all are. After a clean
  /// shutdown this can only be the shutdown frame, because everything else was synced before it was
  /// written.
  Position firstUnsynced() {
    return unsynced.isEmpty() ? end : unsynced.getFirst();
  }

  /// Whether nonzero bytes follow the last valid frame.
  boolean hasTornTail() {
    return hasTornTail;
  }

  /// Saves the bytes after the last valid frame to a separate file.
  void saveTornTail() throws IOException {
    try (SegmentReader reader = SegmentReader.open(files, lastHeader().number())) {
      new TornTail(reader, end.offset(), end.sequence()).copyTo(files, tornTailEnd);
    }
  }

  private void scanSegment(SegmentHeader header, long segmentEnd) throws IOException {
    String name = LogFileNames.segment(header.number());
    Position start = Position.startOf(header);
    if (start.sequence() != end.sequence() || start.chainChecksum() != end.chainChecksum()) {
      throw UnusableLogException.corrupt(name, "not contiguous with the previous segment");
    }
    if (!header.previous().equals(contents.last())) {
      throw UnusableLogException.corrupt(
          name,
          "the preceding entry is %s, but the header expects %s"
              .formatted(contents.last(), header.previous()));
    }
    unsynced.clear();
    syncedSequence = Math.max(syncedSequence, header.syncedSequence());
    end = start;
    try (SegmentReader reader = SegmentReader.open(files, header.number())) {
      scanFrames(reader, segmentEnd);
    }
  }

  private void scanFrames(SegmentReader reader, long segmentEnd) throws IOException {
    while (end.offset() < segmentEnd) {
      switch (reader.readFrame(end.offset())) {
        case ReadResult.Frame frame -> scanFrame(reader, frame);
        case ReadResult.NoFrame noFrame -> {
          checkTail(reader, segmentEnd);
          return;
        }
      }
    }
    if (end.offset() > segmentEnd) {
      throw corrupt(reader, "a batch crosses the end of the segment");
    }
  }

  private void scanFrame(SegmentReader reader, ReadResult.Frame frame) throws IOException {
    if (!frame.isSuccessorOf(end.chainChecksum(), end.sequence())) {
      throw corrupt(
          reader, "found batch %d, expected batch %d".formatted(frame.sequence(), end.sequence()));
    }
    syncedSequence = Math.max(syncedSequence, frame.syncedSequence());
    isCleanShutdown = false;
    replay(reader, frame);
    unsynced.addLast(end);
    while (!unsynced.isEmpty() && unsynced.getFirst().sequence() <= syncedSequence) {
      unsynced.removeFirst();
    }
    end = new Position(frame.end(), frame.sequence() + 1, frame.chainChecksum());
  }

  private void checkTail(SegmentReader reader, long segmentEnd) throws IOException {
    if (segmentEnd != Long.MAX_VALUE) {
      throw corrupt(reader, "corrupt batch in a segment that is not the last");
    }
    tornTailEnd = new TornTail(reader, end.offset(), end.sequence()).validate();
    hasTornTail = tornTailEnd > end.offset();
  }

  private void replay(SegmentReader reader, ReadResult.Frame frame) throws IOException {
    RecordReader records = new RecordReader(frame.records(), describePosition(reader));
    FrameLocation location =
        new FrameLocation(reader.header().number(), Math.toIntExact(end.offset()));
    long first = 0;
    while (records.hasNext()) {
      LogRecord record = records.next();
      String error = replay(record);
      if (error != null) {
        throw corrupt(reader, error);
      }
      if (record instanceof LogRecord.EntryRecord(EntryId id, var kind, var payload)
          && first == 0) {
        first = id.index();
      }
    }
    if (first > 0) {
      index.add(location, first, contents.last().index());
    }
  }

  private @Nullable String replay(LogRecord record) {
    return switch (record) {
      case LogRecord.HardStateRecord(var state) -> contents.apply(state);
      case LogRecord.EntryRecord(var id, var kind, var payload) -> contents.apply(id, kind);
      case LogRecord.SnapshotRecord(var metadata, var mode) -> {
        if (mode == SnapshotMode.REPLACE) {
          index.clear();
        }
        yield contents.apply(metadata, mode);
      }
      case LogRecord.CleanShutdown cleanShutdown -> {
        isCleanShutdown = true;
        yield null;
      }
    };
  }

  private UnusableLogException corrupt(SegmentReader reader, String detail) {
    return UnusableLogException.corrupt(describePosition(reader), detail);
  }

  private String describePosition(SegmentReader reader) {
    return reader.name() + " at " + end.offset();
  }
}
