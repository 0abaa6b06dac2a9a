package io.kvorum.raft.log;

/// The free space status of the log's file system (raft-W11).
public enum LogSpace {
  /// There is enough space for normal operation.
  SUFFICIENT,
  /// Free space is below the minimum, or the reserve is in use. Writes are not currently rejected
  /// in this state (raft-W11).
  LOW
}
