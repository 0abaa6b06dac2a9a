package io.kvorum.raft.node;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.InitialState;
import io.kvorum.raft.RaftRecoveryException;
import io.kvorum.raft.log.LogStore;
import io.kvorum.raft.log.RecoveredLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Builds the core's initial state from the recovered log and state store.
public final class InitialStateLoader {
  /// The payload size per read when loading unapplied entries.
  private static final long CHUNK_BYTES = 4L << 20;

  private InitialStateLoader() {}

  /// Returns the core's initial state, loading all unapplied entries into memory.
  ///
  /// @throws RaftRecoveryException if the log cannot be read
  public static InitialState load(LogStore log, RecoveredLog recoveredLog, AppliedState state) {
    long appliedIndex = state.applied().index();
    List<EntryId> termStarts =
        recoveredLog.termStarts().stream().filter(first -> first.index() <= appliedIndex).toList();
    List<Entry> unappliedEntries = new ArrayList<>();
    try {
      long next = Math.max(appliedIndex, recoveredLog.previous().index()) + 1;
      while (next <= recoveredLog.lastIndex()) {
        unappliedEntries.addAll(log.read(next, recoveredLog.lastIndex() + 1, CHUNK_BYTES));
        next = unappliedEntries.getLast().index() + 1;
      }
    } catch (IOException e) {
      throw new RaftRecoveryException("failed to read the log", e);
    }
    return new InitialState(
        recoveredLog.hardState(),
        recoveredLog.previous(),
        termStarts,
        recoveredLog.last(),
        state.applied(),
        unappliedEntries,
        state.configuration());
  }
}
