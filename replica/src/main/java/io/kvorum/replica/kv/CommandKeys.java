package io.kvorum.replica.kv;

import com.google.protobuf.ByteString;
import io.kvorum.common.InvariantViolationException;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.proto.command.LogCommand;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/// Finds the single keys whose records an encoded command may look up, in either branch of a
/// transaction. A range is read sequentially, and is left out.
public final class CommandKeys {
  private CommandKeys() {}

  /// Takes constant time.
  public static boolean mayHaveKeys(ByteString payload) {
    try {
      return switch (CommandCodec.peekType(payload)) {
        case PUT, DELETE_RANGE, TXN -> true;
        default -> false;
      };
    } catch (InvariantViolationException e) {
      return false; // the applier reports the entry, if it is ever committed
    }
  }

  /// Returns at most `limit` keys, which can repeat.
  public static List<ByteString> of(ByteString payload, int limit) {
    LogCommand command = CommandCodec.decode(payload);
    List<ByteString> keys = new ArrayList<>();
    switch (command.getCommandCase()) {
      case PUT -> keys.add(command.getPut().getKey());
      case DELETE_RANGE -> add(command.getDeleteRange(), keys);
      case TXN -> add(command.getTxn(), keys, limit);
      default -> {}
    }
    return keys.subList(0, Math.min(limit, keys.size()));
  }

  private static void add(TxnRequest outermost, List<ByteString> keys, int limit) {
    Deque<TxnRequest> pending = new ArrayDeque<>(List.of(outermost));
    while (!pending.isEmpty() && keys.size() < limit) {
      TxnRequest txn = pending.removeFirst();
      for (Compare compare : txn.getCompareList()) {
        add(compare.getKey(), compare.getRangeEnd(), keys);
      }
      for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
        for (RequestOp operation : branch) {
          switch (operation.getRequestCase()) {
            case REQUEST_PUT -> keys.add(operation.getRequestPut().getKey());
            case REQUEST_DELETE_RANGE -> add(operation.getRequestDeleteRange(), keys);
            case REQUEST_RANGE -> {
              var range = operation.getRequestRange();
              add(range.getKey(), range.getRangeEnd(), keys);
            }
            case REQUEST_TXN -> pending.addLast(operation.getRequestTxn());
            case REQUEST_NOT_SET -> {}
          }
        }
      }
    }
  }

  private static void add(DeleteRangeRequest delete, List<ByteString> keys) {
    add(delete.getKey(), delete.getRangeEnd(), keys);
  }

  private static void add(ByteString key, ByteString rangeEnd, List<ByteString> keys) {
    if (rangeEnd.isEmpty()) {
      keys.add(key);
    }
  }
}
