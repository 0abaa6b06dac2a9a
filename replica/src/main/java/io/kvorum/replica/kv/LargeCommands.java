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

/// Predicts which commands may scan or change many keys. Each such command starts a new batch, so
/// that it does not delay the responses to earlier ones (decision 9). A misprediction affects only
/// performance, never a response.
///
/// Confined to the `apply` thread.
public final class LargeCommands {
  /// The key count at which a command is considered large.
  private static final int LARGE_KEY_COUNT = 4_096;

  private LargeCommands() {}

  public static boolean isLarge(LogCommand command, ApplyBatch batch) {
    return switch (CommandTraits.of(command.getCommandCase()).effect()) {
      case BOUNDED -> false;
      case RANGES ->
          command.hasTxn()
              ? isLarge(command.getTxn(), batch)
              : isLarge(command.getDeleteRange(), batch);
      case REVOKES_LEASES ->
          revokedLeases(command).stream()
              .anyMatch(lease -> batch.hasAttachedKeys(lease.value(), LARGE_KEY_COUNT));
    };
  }

  private static boolean isLarge(TxnRequest txn, ApplyBatch batch) {
    for (Compare compare : txn.getCompareList()) {
      if (isLarge(compare.getKey(), compare.getRangeEnd(), batch)) {
        return true;
      }
    }
    return TxnPath.containsOperation(
        txn,
        operation ->
            operation.hasRequestDeleteRange() && isLarge(operation.getRequestDeleteRange(), batch));
  }

  private static boolean isLarge(DeleteRangeRequest delete, ApplyBatch batch) {
    return isLarge(delete.getKey(), delete.getRangeEnd(), batch);
  }

  private static boolean isLarge(ByteString key, ByteString rangeEnd, ApplyBatch batch) {
    return !rangeEnd.isEmpty()
        && batch.mightContainAtLeast(KeyRange.of(key, rangeEnd), LARGE_KEY_COUNT);
  }

  /// Returns the leases listed in a command with the `REVOKES_LEASES` effect. The command revokes
  /// all of them, except those revoked and granted again in the meantime.
  public static List<LeaseId> revokedLeases(LogCommand command) {
    return command.hasLeaseRevoke()
        ? List.of(new LeaseId(command.getLeaseRevoke().getID()))
        : command.getLeaseExpiry().getLeasesList().stream()
            .map(expired -> new LeaseId(expired.getId()))
            .toList();
  }
}
