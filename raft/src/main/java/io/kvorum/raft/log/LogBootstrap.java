package io.kvorum.raft.log;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import io.kvorum.raft.SnapshotMarker;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.log.LogRecord.MarkerMode;
import io.kvorum.raft.log.UnusableLogException.Reason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/// Creates the first segment of a new log. The segment is renamed into place as the last step, so a
/// crash leaves either a complete log or nothing that could be mistaken for one.
final class LogBootstrap {
  private static final String TEMP_FILE = "first" + LogFileNames.TEMP_SUFFIX;

  private LogBootstrap() {}

  static void create(
      LogFiles files, LogIdentity identity, LogOptions options, SnapshotMarker initialMarker)
      throws IOException {
    if (!LogRecovery.segmentNumbers(files).isEmpty()) {
      throw new UnusableLogException(
          Reason.ALREADY_EXISTS, "the log directory already contains a log");
    }
    for (String name : files.list()) {
      if (name.endsWith(LogFileNames.TEMP_SUFFIX)) {
        files.delete(name);
      }
    }
    new BootEpoch(files, identity.logId()).create();
    SegmentHeader header =
        new SegmentHeader(
            identity,
            options.firstSegmentBytes(),
            1,
            EntryId.NONE,
            1,
            1,
            SegmentHeader.Boundary.NONE);
    LogFile preallocated =
        SegmentPreallocator.createZeroFilled(files, TEMP_FILE, header.capacity());
    try (ActiveSegment segment = ActiveSegment.create(preallocated, header, new FrameBuffer())) {
      putInitialFrame(segment, initialMarker);
      segment.publish(files, TEMP_FILE);
    }
  }

  private static void putInitialFrame(ActiveSegment segment, SnapshotMarker initialMarker) {
    HardState state =
        new HardState(
            new TermAndVote(initialMarker.id().term(), Optional.empty()),
            initialMarker.id().index());
    MarkerMode mode = new LogContents(EntryId.NONE).modeOf(initialMarker);
    ByteBuffer records =
        segment.startFrame(RecordCodec.markerBytes(initialMarker) + RecordCodec.hardStateBytes());
    RecordCodec.putMarker(records, initialMarker, mode);
    RecordCodec.putHardState(records, state);
    segment.finishFrame();
  }
}
