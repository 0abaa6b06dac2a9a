package io.kvorum.raft.log;

import java.io.IOException;

/// Thrown when the requested entries were removed by [LogStore#dropPrefix] and are only available
/// through a snapshot.
public final class LogCompactedException extends IOException {
  public LogCompactedException(long requestedIndex, long firstIndex) {
    super("entry " + requestedIndex + " has been compacted; the log starts at " + firstIndex);
  }
}
