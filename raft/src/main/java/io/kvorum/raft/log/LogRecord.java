package io.kvorum.raft.log;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.HardState;
import io.kvorum.raft.SnapshotMetadata;
import java.nio.ByteBuffer;

/// A decoded record within a frame (raft-W3).
sealed interface LogRecord {
  record HardStateRecord(HardState hardState) implements LogRecord {}

  /// A log entry.
  ///
  /// @param payload a view that is valid only until the next frame is read
  record EntryRecord(EntryId id, EntryKind kind, ByteBuffer payload) implements LogRecord {}

  record SnapshotRecord(SnapshotMetadata metadata, SnapshotMode mode) implements LogRecord {}

  /// Marks a clean shutdown. Everything before this record was synced before it was written.
  record CleanShutdown() implements LogRecord {}

  /// How a snapshot record affects the entries written before it (Raft §7, raft-S5).
  enum SnapshotMode {
    /// The log contains the snapshot's last entry or starts after it; later entries are kept.
    RETAIN(1),
    /// The log conflicts with the snapshot or is too short: all entries are discarded.
    REPLACE(2);

    private final int code;

    SnapshotMode(int code) {
      this.code = code;
    }

    int code() {
      return code;
    }
  }
}
