package io.kvorum.server.api;

import com.google.protobuf.MessageLite;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.admin.ShowRequest;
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
  ///
  /// @param method the full method name, such as `etcdserverpb.KV/Range`
  public static AuditPolicy of(String method, MessageLite request) {
    AuditPolicy policy = RpcTable.row(method).audit();
    return policy == ALWAYS && isOrdinaryRead(request) ? IF_DENIED : policy;
  }

  /// Whether the request changes nothing and does not ask to reveal Secrets.
  private static boolean isOrdinaryRead(MessageLite request) {
    return switch (request) {
      case AlarmRequest alarm -> alarm.getAction() == AlarmRequest.AlarmAction.GET;
      case TxnRequest txn ->
          txn.getSuccessList().stream().allMatch(RequestOp::hasRequestRange)
              && txn.getFailureList().stream().allMatch(RequestOp::hasRequestRange);
      case ShowRequest show -> !show.getValues().getRevealSecrets();
      case SearchRequest search -> !search.getRevealSecrets();
      case HistoryRequest history -> !history.getValues().getRevealSecrets();
      case DiffRequest diff -> !diff.getValues().getRevealSecrets();
      default -> false;
    };
  }
}
