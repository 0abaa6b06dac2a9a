package io.kvorum.replica.command;

import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.raft.EntryId;
import java.util.function.LongSupplier;

/// The context in which a command is applied.
///
/// @param clock this member's clock. It must only affect unreplicated state, namely the leader's
///   lease deadlines
public record ApplyContext(
    ApplyBatch batch, EntryId entry, ResponseMode responseMode, LongSupplier clock) {
  /// Whether a request on this member is waiting for the response. If not, the command can skip
  /// building the response, but must still perform the same writes.
  public enum ResponseMode {
    AWAITED,
    DISCARDED
  }

  public boolean isAwaited() {
    return responseMode == ResponseMode.AWAITED;
  }
}
