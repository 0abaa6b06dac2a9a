package io.kvorum.raft.log;

import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.log.LogRecord.SnapshotMode;
import java.nio.ByteBuffer;

/// The first frame of a segment. It repeats the hard state and the latest snapshot metadata so that
/// the log can start at any segment.
final class SegmentPreamble {
  private SegmentPreamble() {}

  static void put(ActiveSegment segment, LogContents contents) {
    SnapshotMetadata snapshot = contents.snapshot();
    ByteBuffer records = segment.startFrame(payloadBytes(contents));
    if (snapshot != null) {
      RecordCodec.putSnapshot(records, snapshot, SnapshotMode.RETAIN);
    }
    RecordCodec.putHardState(records, contents.hardState());
    segment.finishFrame();
  }

  static int payloadBytes(LogContents contents) {
    SnapshotMetadata snapshot = contents.snapshot();
    return RecordCodec.hardStateBytes()
        + (snapshot == null ? 0 : RecordCodec.snapshotBytes(snapshot));
  }
}
