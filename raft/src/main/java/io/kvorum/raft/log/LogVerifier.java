package io.kvorum.raft.log;

import io.kvorum.raft.log.SegmentReader.ReadResult;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.function.Supplier;

/// Verifies the header and every frame of each segment, while the log is in use. May be used from
/// any thread, because it opens its own file handles and stops at the last frame that was complete
/// when it started.
final class LogVerifier {
  private final LogFiles files;
  private final Supplier<Extent> extent;
  private final Runnable throttle;

  /// The part of the log that has been written and not dropped.
  ///
  /// @param endOffset the end of the last frame in the last segment
  record Extent(long firstSegment, long lastSegment, long endOffset) {}

  /// @param extent must stop including a segment before its file is deleted or recycled
  LogVerifier(LogFiles files, Supplier<Extent> extent, Runnable throttle) {
    this.files = files;
    this.extent = extent;
    this.throttle = throttle;
  }

  /// Proceeds from the newest segment, because each header says where the previous segment ends.
  void run() throws IOException {
    Extent start = extent.get();
    long end = start.endOffset();
    for (long segment = start.lastSegment(); segment >= start.firstSegment(); segment--) {
      try {
        end = verify(segment, end).start().previousEnd();
      } catch (IOException e) {
        if (segment >= extent.get().firstSegment()) {
          throw e;
        }
        return; // it was dropped in the meantime, and so were all older ones
      }
    }
  }

  private SegmentHeader verify(long segment, long end) throws IOException {
    try (SegmentReader reader = SegmentReader.open(files, segment)) {
      LogScan.Position next = LogScan.Position.startOf(reader.header());
      while (next.offset() < end) {
        throttle.run();
        if (!(reader.readFrame(next.offset()) instanceof ReadResult.Frame frame)
            || !frame.isSuccessorOf(next.chainChecksum(), next.sequence())) {
          throw UnusableLogException.corrupt(
              reader.name() + " at " + next.offset(), "corrupt batch");
        }
        next = new LogScan.Position(frame.end(), frame.sequence() + 1, frame.chainChecksum());
      }
      return reader.header();
    } catch (NoSuchFileException e) {
      throw UnusableLogException.corrupt(LogFileNames.segment(segment), "the segment is missing");
    }
  }
}
