package io.kvorum.replica.command;

import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.mvcc.rocks.RevisionMetadata.Cause;
import io.kvorum.raft.EntryId;
import io.kvorum.replica.proto.command.LogCommand;
import java.util.function.LongSupplier;

/// The context in which a command is applied.
///
/// @param command the command, which supplies the time and principal of its revisions
/// @param clock this member's clock. It must only affect unreplicated state, namely the leader's
///   lease deadlines
public record ApplyContext(
    ApplyBatch batch,
    EntryId entry,
    LogCommand command,
    ResponseMode responseMode,
    LongSupplier clock) {
  /// Whether a request on this member is waiting for the response. If not, the command can skip
  /// building the response, but must still perform the same writes.
  public enum ResponseMode {
    AWAITED,
    DISCARDED
  }

  /// Begins a write transaction whose revision records the command's time, user and cause.
  public WriteTxn beginWrite() {
    if (command.getVersion() == 0) {
      return batch.beginWrite(); // translated from etcd's log, which has no times
    }
    String author = command.hasUser() ? command.getUser().getName() : command.getCertificateName();
    return batch.beginWrite(new RevisionMetadata(command.getTimeMillis(), author, cause()));
  }

  private Cause cause() {
    if (command.hasLeaseExpiry()) {
      return Cause.LEASE_EXPIRY;
    }
    return command.hasMember() ? Cause.INTERNAL : Cause.REQUEST;
  }

  public boolean isAwaited() {
    return responseMode == ResponseMode.AWAITED;
  }
}
