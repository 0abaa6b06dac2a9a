package io.kvorum.replica.kv;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.command.KeySpans;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/// Detects transactions that modify the same key twice (spec/api.md §3.2).
///
/// Within one operation list, including its nested transactions:
/// - two puts of the same key conflict, unless they are in opposite branches of the same nested
///   transaction;
/// - a put conflicts with a delete that covers its key if either is directly in the list; if they
///   are nested in different operations, only if the delete comes first;
/// - deletes never conflict with each other.
///
/// The two branches of the top-level transaction are checked independently. An open-ended delete
/// covers every key from its start key (etcd does not check such deletes).
///
/// A list's [WriteSet] is computed from those of its nested lists. Merging the smaller into the
/// larger bounds the cost at O(n log² n) for n operations, regardless of nesting.
final class DuplicateKeyDetector {

  /// The keys that an operation list puts and deletes, including nested operations.
  private record WriteSet(NavigableSet<ByteString> puts, KeySpans deletes) {
    static WriteSet empty() {
      return new WriteSet(new TreeSet<>(KEY_ORDER), new KeySpans());
    }
  }

  private DuplicateKeyDetector() {}

  /// Returns whether the transaction modifies a key twice. This method recurses, so the caller must
  /// have checked the nesting depth ([RequestValidator#MAX_TXN_DEPTH]).
  static boolean hasDuplicates(TxnRequest transaction) {
    return computeWriteSet(transaction.getSuccessList()).isEmpty()
        || computeWriteSet(transaction.getFailureList()).isEmpty();
  }

  /// Returns the write set of a list, or empty if the list contains a conflict.
  private static Optional<WriteSet> computeWriteSet(List<RequestOp> operations) {
    WriteSet writes = WriteSet.empty();
    for (RequestOp operation : operations) {
      if (operation.hasRequestDeleteRange()) {
        DeleteRangeRequest delete = operation.getRequestDeleteRange();
        writes.deletes.add(delete.getKey(), delete.getRangeEnd());
      }
    }
    for (RequestOp operation : operations) {
      if (operation.hasRequestTxn()) {
        Optional<WriteSet> merged = mergeNested(writes, operation.getRequestTxn());
        if (merged.isEmpty()) {
          return Optional.empty();
        }
        writes = merged.get();
      }
    }
    for (RequestOp operation : operations) {
      if (operation.hasRequestPut()) {
        ByteString key = operation.getRequestPut().getKey();
        if (writes.deletes.contains(key) || !writes.puts.add(key)) {
          return Optional.empty();
        }
      }
    }
    return Optional.of(writes);
  }

  private static Optional<WriteSet> mergeNested(WriteSet preceding, TxnRequest nested) {
    Optional<WriteSet> success = computeWriteSet(nested.getSuccessList());
    Optional<WriteSet> failure = computeWriteSet(nested.getFailureList());
    if (success.isEmpty()
        || failure.isEmpty()
        || hasConflict(preceding, success.get())
        || hasConflict(preceding, failure.get())) {
      return Optional.empty();
    }
    return Optional.of(union(preceding, union(success.get(), failure.get())));
  }

  /// Returns whether a put in a nested branch conflicts with a delete in the enclosing list or with
  /// a write by an earlier nested transaction.
  private static boolean hasConflict(WriteSet preceding, WriteSet branch) {
    return preceding.deletes.containsAny(branch.puts) || intersects(preceding.puts, branch.puts);
  }

  private static boolean intersects(NavigableSet<ByteString> a, NavigableSet<ByteString> b) {
    return a.size() <= b.size()
        ? a.stream().anyMatch(b::contains)
        : b.stream().anyMatch(a::contains);
  }

  /// Merges two write sets in place, reusing the larger put set and the larger delete set.
  private static WriteSet union(WriteSet a, WriteSet b) {
    return new WriteSet(
        a.puts.size() >= b.puts.size() ? merge(a.puts, b.puts) : merge(b.puts, a.puts),
        a.deletes.spanCount() >= b.deletes.spanCount()
            ? merge(a.deletes, b.deletes)
            : merge(b.deletes, a.deletes));
  }

  private static NavigableSet<ByteString> merge(
      NavigableSet<ByteString> larger, NavigableSet<ByteString> smaller) {
    larger.addAll(smaller);
    return larger;
  }

  private static KeySpans merge(KeySpans larger, KeySpans smaller) {
    larger.addAll(smaller);
    return larger;
  }
}
