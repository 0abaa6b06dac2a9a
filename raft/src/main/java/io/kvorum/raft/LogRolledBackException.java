package io.kvorum.raft;

/// Thrown when this member no longer has entries that it acknowledged to the leader. Its disk was
/// rolled back or replaced, so it may have lost votes as well and must halt (raft-M12).
public final class LogRolledBackException extends RuntimeException {
  public LogRolledBackException(long commitIndex, long lastIndex) {
    super(
        "the leader's commit index "
            + commitIndex
            + " is beyond the last index "
            + lastIndex
            + ": this member has lost entries that it acknowledged, so its volume was rolled back"
            + " or replaced, or its disk ignores fsync");
  }
}
