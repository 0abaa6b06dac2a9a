package io.kvorum.raft.log;

import java.io.IOException;

/// Thrown when the requested entries were removed by [LogStore#dropPrefix] and are only available
/// through a snapshot.
public final class DroppedEntriesException extends IOException {
  public DroppedEntriesException(long wantedIndex, long firstIndex) {
    super("entry " + wantedIndex + " was dropped; the log starts at " + firstIndex);
  }
}
