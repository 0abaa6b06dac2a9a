package io.kvorum.replica.kv;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.command.CommandTraits;
import io.kvorum.replica.proto.command.LogCommand;
import java.util.List;

/// Predicts which commands may scan or change many keys. Each of them starts a new batch, so that
/// the responses to earlier commands do not wait for it (decision 19). A wrong prediction costs
/// time, but never changes a response.
///
/// Owned by the thread `apply`.
public final class LargeCommands {
  /// The key count at which a command is considered large.
  private static final int MANY_KEYS = 4_096;

  private LargeCommands() {}

  public static boolean isLarge(LogCommand command, ApplyBatch before) {
    return switch (CommandTraits.of(command.getCommandCase()).effect()) {
      case BOUNDED -> false;
      case RANGES ->
          command.hasTxn()
              ? isLarge(command.getTxn(), before)
              : isLarge(command.getDeleteRange(), before);
      case ENDED_LEASES ->
          endedBy(command).stream().anyMatch(lease -> before.hasAttached(lease.value(), MANY_KEYS));
    };
  }

  private static boolean isLarge(TxnRequest txn, ApplyBatch before) {
    for (Compare compare : txn.getCompareList()) {
      if (isLarge(compare.getKey(), compare.getRangeEnd(), before)) {
        return true;
      }
    }
    return TxnPath.mayRun(
        txn,
        operation ->
            operation.hasRequestDeleteRange()
                && isLarge(operation.getRequestDeleteRange(), before));
  }

  private static boolean isLarge(DeleteRangeRequest delete, ApplyBatch before) {
    return isLarge(delete.getKey(), delete.getRangeEnd(), before);
  }

  private static boolean isLarge(ByteString key, ByteString rangeEnd, ApplyBatch before) {
    return !rangeEnd.isEmpty() && before.mayHold(KeyRange.of(key, rangeEnd), MANY_KEYS);
  }

  /// Returns the leases listed in a command with the `ENDED_LEASES` effect. The command revokes all
  /// of them, except those revoked and granted again in the meantime.
  public static List<LeaseId> endedBy(LogCommand command) {
    return command.hasLeaseRevoke()
        ? List.of(new LeaseId(command.getLeaseRevoke().getID()))
        : command.getLeaseExpiry().getLeasesList().stream()
            .map(expired -> new LeaseId(expired.getId()))
            .toList();
  }
}
