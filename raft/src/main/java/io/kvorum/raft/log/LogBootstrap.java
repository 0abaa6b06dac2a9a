package io.kvorum.raft.log;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.log.LogRecord.SnapshotMode;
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
      LogFiles files, LogIdentity identity, LogOptions options, SnapshotMetadata initialSnapshot)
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
    LogFile preallocatedFile =
        SegmentPreallocator.createZeroFilled(files, TEMP_FILE, header.capacity());
    try (ActiveSegment segment =
        ActiveSegment.create(preallocatedFile, header, new FrameBuffer())) {
      putInitialFrame(segment, initialSnapshot);
      segment.publish(files, TEMP_FILE);
    }
  }

  private static void putInitialFrame(ActiveSegment segment, SnapshotMetadata initialSnapshot) {
    HardState state =
        new HardState(
            new TermAndVote(initialSnapshot.id().term(), Optional.empty()),
            initialSnapshot.id().index());
    SnapshotMode mode = new LogContents(EntryId.NONE).snapshotMode(initialSnapshot);
    ByteBuffer records =
        segment.startFrame(
            RecordCodec.snapshotBytes(initialSnapshot) + RecordCodec.hardStateBytes());
    RecordCodec.putSnapshot(records, initialSnapshot, mode);
    RecordCodec.putHardState(records, state);
    segment.finishFrame();
  }
}
