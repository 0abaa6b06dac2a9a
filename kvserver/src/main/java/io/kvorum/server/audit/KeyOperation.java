package io.kvorum.server.audit;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.kvorum.proto.election.CampaignRequest;
import io.kvorum.proto.election.LeaderRequest;
import io.kvorum.proto.election.ProclaimRequest;
import io.kvorum.proto.election.ResignRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.proto.lock.UnlockRequest;
import java.util.ArrayList;
import java.util.List;

/// What a request does to a key, a range, or a prefix.
///
/// Transactions are traversed recursively; the request parser limits their depth.
///
/// @param rangeEnd as in etcd's API; empty for a single key or a prefix
public record KeyOperation(Kind kind, ByteString key, ByteString rangeEnd, boolean isPrefix) {
  public enum Kind {
    PUT,
    DELETE,
    READ,
    ROLLBACK,
    GRANT,
    REVOKE
  }

  /// Returns everything that a request may do. For a transaction, that is the writes of both
  /// branches, followed by its reads.
  static List<KeyOperation> requestedBy(MessageLite request) {
    return switch (request) {
      case PutRequest put -> List.of(of(put));
      case DeleteRangeRequest delete -> List.of(of(delete));
      case RangeRequest range -> List.of(range(Kind.READ, range.getKey(), range.getRangeEnd()));
      case TxnRequest txn -> {
        List<KeyOperation> writes = new ArrayList<>();
        List<KeyOperation> reads = new ArrayList<>();
        addRequested(txn, writes, reads);
        writes.addAll(reads);
        yield writes;
      }
      case LockRequest lock -> prefix(Kind.PUT, lock.getName());
      case UnlockRequest unlock -> key(Kind.DELETE, unlock.getKey());
      case CampaignRequest campaign -> prefix(Kind.PUT, campaign.getName());
      case ProclaimRequest proclaim -> key(Kind.PUT, proclaim.getLeader().getKey());
      case ResignRequest resign -> key(Kind.DELETE, resign.getLeader().getKey());
      case LeaderRequest leader -> prefix(Kind.READ, leader.getName());
      case AuthRoleGrantPermissionRequest grant ->
          List.of(range(Kind.GRANT, grant.getPerm().getKey(), grant.getPerm().getRangeEnd()));
      case AuthRoleRevokePermissionRequest revoke ->
          List.of(range(Kind.REVOKE, revoke.getKey(), revoke.getRangeEnd()));
      default -> List.of();
    };
  }

  private static void addRequested(
      TxnRequest txn, List<KeyOperation> writes, List<KeyOperation> reads) {
    for (Compare compare : txn.getCompareList()) {
      reads.add(range(Kind.READ, compare.getKey(), compare.getRangeEnd()));
    }
    for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
      for (RequestOp operation : branch) {
        switch (operation.getRequestCase()) {
          case REQUEST_PUT -> writes.add(of(operation.getRequestPut()));
          case REQUEST_DELETE_RANGE -> writes.add(of(operation.getRequestDeleteRange()));
          case REQUEST_RANGE -> reads.addAll(requestedBy(operation.getRequestRange()));
          case REQUEST_TXN -> addRequested(operation.getRequestTxn(), writes, reads);
          case REQUEST_NOT_SET -> {}
        }
      }
    }
  }

  /// Returns the writes of the branches that a transaction ran.
  static List<KeyOperation> executedBy(TxnRequest txn, TxnResponse response) {
    List<KeyOperation> writes = new ArrayList<>();
    List<RequestOp> branch = response.getSucceeded() ? txn.getSuccessList() : txn.getFailureList();
    for (int i = 0; i < branch.size(); i++) {
      RequestOp operation = branch.get(i);
      switch (operation.getRequestCase()) {
        case REQUEST_PUT -> writes.add(of(operation.getRequestPut()));
        case REQUEST_DELETE_RANGE -> writes.add(of(operation.getRequestDeleteRange()));
        case REQUEST_TXN ->
            writes.addAll(
                executedBy(operation.getRequestTxn(), response.getResponses(i).getResponseTxn()));
        case REQUEST_RANGE, REQUEST_NOT_SET -> {}
      }
    }
    return writes;
  }

  private static KeyOperation of(PutRequest put) {
    return range(Kind.PUT, put.getKey(), ByteString.EMPTY);
  }

  private static KeyOperation of(DeleteRangeRequest delete) {
    return range(Kind.DELETE, delete.getKey(), delete.getRangeEnd());
  }

  private static KeyOperation range(Kind kind, ByteString key, ByteString rangeEnd) {
    return new KeyOperation(kind, key, rangeEnd, false);
  }

  public static List<KeyOperation> key(Kind kind, ByteString key) {
    return List.of(range(kind, key, ByteString.EMPTY));
  }

  public static List<KeyOperation> prefix(Kind kind, ByteString prefix) {
    return List.of(new KeyOperation(kind, prefix, ByteString.EMPTY, true));
  }
}
