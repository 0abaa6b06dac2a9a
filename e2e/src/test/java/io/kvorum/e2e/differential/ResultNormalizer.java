package io.kvorum.e2e.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseStatus;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import java.util.Comparator;
import java.util.List;

/// Normalizes a result so that two correct servers compare equal. Removes only differences that the
/// API allows, such as the order of ties.
final class ResultNormalizer {
  private ResultNormalizer() {}

  static RpcResult of(Command command, RpcResult rpcResult) {
    return rpcResult instanceof RpcResult.Success(var message)
        ? new RpcResult.Success(of(command, message))
        : rpcResult;
  }

  private static Message of(Command command, Message message) {
    return switch (message) {
      case RangeResponse response when command instanceof Command.Range(var request) ->
          RangeNormalizer.of(request, response);
      case RangeResponse response when command instanceof Command.RangeStream(var request) ->
          RangeNormalizer.of(request, response);
      case TxnResponse response when command instanceof Command.Txn(var request) ->
          txn(request, response);
      case LeaseTimeToLiveResponse response -> timeToLive(response);
      case LeaseLeasesResponse response -> leases(response);
      default -> message;
    };
  }

  /// Normalizes the ranges in the executed branch, at every nesting level.
  private static TxnResponse txn(TxnRequest request, TxnResponse response) {
    List<RequestOp> operations =
        response.getSucceeded() ? request.getSuccessList() : request.getFailureList();
    if (operations.size() != response.getResponsesCount()) {
      return response;
    }
    TxnResponse.Builder normalized = response.toBuilder();
    for (int i = 0; i < operations.size(); i++) {
      RequestOp operation = operations.get(i);
      ResponseOp.Builder result = normalized.getResponsesBuilder(i);
      if (operation.hasRequestRange() && result.hasResponseRange()) {
        RangeRequest range = operation.getRequestRange();
        result.setResponseRange(RangeNormalizer.of(range, result.getResponseRange()));
      } else if (operation.hasRequestTxn() && result.hasResponseTxn()) {
        result.setResponseTxn(txn(operation.getRequestTxn(), result.getResponseTxn()));
      }
    }
    return normalized.build();
  }

  /// The API does not define the order of a lease's keys.
  private static LeaseTimeToLiveResponse timeToLive(LeaseTimeToLiveResponse response) {
    List<ByteString> keys =
        response.getKeysList().stream()
            .sorted(ByteString.unsignedLexicographicalComparator())
            .toList();
    return response.toBuilder().clearKeys().addAllKeys(keys).build();
  }

  /// Leases are listed by expiry time, which depends on the server's clock.
  private static LeaseLeasesResponse leases(LeaseLeasesResponse response) {
    List<LeaseStatus> leases =
        response.getLeasesList().stream()
            .sorted(Comparator.comparingLong(LeaseStatus::getID))
            .toList();
    return response.toBuilder().clearLeases().addAllLeases(leases).build();
  }
}
