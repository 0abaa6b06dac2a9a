package io.kvorum.replica.kv;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// A naive reference implementation of [DuplicateKeyDetector]. Compares every pair of changes by
/// where their paths through the nested transactions diverge.
final class NaiveDuplicateKeyDetector {
  private static final Comparator<ByteString> KEY_ORDER =
      ByteString.unsignedLexicographicalComparator();

  /// A put or delete and its path from the outermost transaction: operation number, branch,
  /// operation number, ...
  private record Change(List<Integer> path, RequestOp operation) {}

  private NaiveDuplicateKeyDetector() {}

  static boolean hasDuplicates(TxnRequest transaction) {
    return anyConflict(changes(transaction.getSuccessList()))
        || anyConflict(changes(transaction.getFailureList()));
  }

  private static boolean anyConflict(List<Change> changes) {
    for (Change first : changes) {
      for (Change second : changes) {
        if (!first.equals(second) && conflict(first, second)) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean conflict(Change first, Change second) {
    int divergence = 0;
    while (first.path.get(divergence).equals(second.path.get(divergence))) {
      divergence++;
    }
    boolean mutuallyExclusiveBranches = divergence % 2 == 1;
    if (mutuallyExclusiveBranches || !first.operation.hasRequestPut()) {
      return false;
    }
    ByteString key = first.operation.getRequestPut().getKey();
    if (second.operation.hasRequestPut()) {
      return key.equals(second.operation.getRequestPut().getKey());
    }
    boolean bothNested = first.path.size() > divergence + 1 && second.path.size() > divergence + 1;
    boolean putIsEarlier = first.path.get(divergence) < second.path.get(divergence);
    return covers(second.operation.getRequestDeleteRange(), key) && !(bothNested && putIsEarlier);
  }

  private static boolean covers(DeleteRangeRequest delete, ByteString key) {
    if (delete.getRangeEnd().isEmpty()) {
      return delete.getKey().equals(key);
    }
    return KEY_ORDER.compare(delete.getKey(), key) <= 0
        && (delete.getRangeEnd().equals(TxnRequests.ZERO)
            || KEY_ORDER.compare(key, delete.getRangeEnd()) < 0);
  }

  private static List<Change> changes(List<RequestOp> operations) {
    List<Change> found = new ArrayList<>();
    collect(operations, List.of(), found);
    return found;
  }

  private static void collect(List<RequestOp> operations, List<Integer> path, List<Change> found) {
    for (int i = 0; i < operations.size(); i++) {
      RequestOp operation = operations.get(i);
      if (operation.hasRequestTxn()) {
        collect(operation.getRequestTxn().getSuccessList(), append(path, i, 0), found);
        collect(operation.getRequestTxn().getFailureList(), append(path, i, 1), found);
      } else if (operation.hasRequestPut() || operation.hasRequestDeleteRange()) {
        found.add(new Change(append(path, i), operation));
      }
    }
  }

  private static List<Integer> append(List<Integer> path, int... steps) {
    List<Integer> append = new ArrayList<>(path);
    for (int step : steps) {
      append.add(step);
    }
    return append;
  }
}
