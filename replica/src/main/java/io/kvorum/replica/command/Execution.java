package io.kvorum.replica.command;

import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.raft.EntryId;
import java.util.function.LongSupplier;

/// The circumstances under which a command is executed.
///
/// @param clock this member's clock. It may only affect state that is not replicated: the deadlines
///   of leases on the leader
public record Execution(ApplyBatch batch, EntryId entry, Audience audience, LongSupplier clock) {
  /// Whether a request on this member waits for the answer. If not, the answer need not be built,
  /// but the command must write the same data.
  public enum Audience {
    AWAITED,
    NOBODY
  }

  public boolean isAwaited() {
    return audience == Audience.AWAITED;
  }
}
