package io.kvorum.raft;

/// The leader relies on entries that this member has acknowledged and no longer has. Its disk was
/// rolled back or replaced, so it may also have forgotten votes, and must stop (raft-M12).
public final class LogRolledBack extends RuntimeException {
  public LogRolledBack(long commitIndex, long lastIndex) {
    super(
        "the leader's commit index "
            + commitIndex
            + " is beyond the last index "
            + lastIndex
            + ": this member has lost entries that it acknowledged, so its volume was rolled back"
            + " or replaced, or its disk ignores fsync");
  }
}
