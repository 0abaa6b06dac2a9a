package io.kvorum.replica.apply;

import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.replica.auth.SimpleTokenProvider;
import io.kvorum.replica.command.ApplyContext;
import io.kvorum.replica.command.ApplyContext.ResponseMode;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.proto.command.LogCommand;
import java.time.Duration;
import java.util.List;

/// Applies log entries to an offline store. Not thread-safe.
public final class LogReplayer {
  private final MvccStore store;
  private final StateMachine stateMachine;

  public LogReplayer(MvccStore store) {
    this.store = store;
    // Tokens and lease deadlines are not persisted, so a fixed clock is sufficient.
    this.stateMachine =
        new StateMachine(store, new SimpleTokenProvider(Duration.ofMinutes(1), () -> 0));
  }

  /// Applies entries. The first one must immediately follow the store's applied index.
  public void apply(List<Entry> entries) {
    for (Entry entry : entries) {
      ApplyBatch batch = store.newBatch();
      if (!entry.payload().isEmpty()) {
        LogCommand command = CommandCodec.decode(entry.payload());
        stateMachine.execute(
            new ApplyContext(batch, entry.id(), command, ResponseMode.DISCARDED, () -> 0));
      }
      batch.commit(entry.index(), entry.id().term());
    }
  }

  /// Applies a command that comes from another log.
  public ApplyResult apply(EntryId entry, LogCommand command) {
    ApplyBatch batch = store.newBatch();
    ApplyResult result =
        stateMachine.execute(
            new ApplyContext(batch, entry, command, ResponseMode.DISCARDED, () -> 0));
    batch.commit(entry.index(), entry.term());
    return result;
  }
}
