package io.kvorum.replica.apply;

import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.Entry;
import io.kvorum.replica.auth.SimpleTokens;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.command.Execution;
import io.kvorum.replica.command.Execution.Audience;
import java.time.Duration;
import java.util.List;

/// Applies log entries to an offline store. Not thread-safe.
public final class LogReplay {
  private final MvccStore store;
  private final StateMachine machine;

  public LogReplay(MvccStore store) {
    this.store = store;
    // Tokens and lease deadlines are not persisted, so a fixed clock is sufficient.
    this.machine = new StateMachine(store, new SimpleTokens(Duration.ofMinutes(1), () -> 0));
  }

  /// Applies entries. The first one must immediately follow the store's applied index.
  public void apply(List<Entry> entries) {
    for (Entry entry : entries) {
      ApplyBatch batch = store.newBatch();
      if (!entry.payload().isEmpty()) {
        machine.execute(
            CommandCodec.decode(entry.payload()),
            new Execution(batch, entry.id(), Audience.NOBODY, () -> 0));
      }
      batch.commit(entry.index(), entry.id().term());
    }
  }
}
