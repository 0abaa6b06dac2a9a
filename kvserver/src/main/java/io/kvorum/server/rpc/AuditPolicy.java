package io.kvorum.server.rpc;

import com.google.protobuf.MessageLite;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;

/// Defines which calls the audit log records (spec/admin.md §7).
public enum AuditPolicy {
  /// Ordinary reads, and calls that monitoring tools poll.
  IF_DENIED,
  /// Each write that the call proposes is recorded, or the call itself if it proposes none.
  ALWAYS,
  /// The call is recorded in addition to its writes.
  WITH_WRITES;

  /// Returns the policy for a call.
  public static AuditPolicy of(RpcTable.Row row, MessageLite request) {
    boolean isRead = isOrdinaryRead(request) || row.details().apply(request).isOrdinaryRead();
    return row.audit() == ALWAYS && isRead ? IF_DENIED : row.audit();
  }

  /// Whether the request changes nothing.
  private static boolean isOrdinaryRead(MessageLite request) {
    return switch (request) {
      case AlarmRequest alarm -> alarm.getAction() == AlarmRequest.AlarmAction.GET;
      case TxnRequest txn ->
          txn.getSuccessList().stream().allMatch(RequestOp::hasRequestRange)
              && txn.getFailureList().stream().allMatch(RequestOp::hasRequestRange);
      default -> false;
    };
  }
}
