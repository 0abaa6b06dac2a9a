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
/// A list's [Footprint] is computed from those of its nested lists. Merging the smaller into the
/// larger bounds the cost at O(n log² n) for n operations, regardless of nesting.
final class DuplicateKeys {

  /// The keys that an operation list puts and deletes, including nested operations.
  private record Footprint(NavigableSet<ByteString> puts, KeySpans deletes) {
    static Footprint empty() {
      return new Footprint(new TreeSet<>(KEY_ORDER), new KeySpans());
    }
  }

  private DuplicateKeys() {}

  /// Returns whether the transaction modifies a key twice. This method recurses, so the caller must
  /// have checked the nesting depth ([RequestChecks#MAX_TXN_LEVELS]).
  static boolean in(TxnRequest transaction) {
    return footprint(transaction.getSuccessList()).isEmpty()
        || footprint(transaction.getFailureList()).isEmpty();
  }

  /// Returns the write set of a list, or empty if the list contains a conflict.
  private static Optional<Footprint> footprint(List<RequestOp> operations) {
    Footprint whole = Footprint.empty();
    for (RequestOp operation : operations) {
      if (operation.hasRequestDeleteRange()) {
        DeleteRangeRequest delete = operation.getRequestDeleteRange();
        whole.deletes.add(delete.getKey(), delete.getRangeEnd());
      }
    }
    for (RequestOp operation : operations) {
      if (operation.hasRequestTxn()) {
        Optional<Footprint> joined = withNested(whole, operation.getRequestTxn());
        if (joined.isEmpty()) {
          return Optional.empty();
        }
        whole = joined.get();
      }
    }
    for (RequestOp operation : operations) {
      if (operation.hasRequestPut()) {
        ByteString key = operation.getRequestPut().getKey();
        if (whole.deletes.contains(key) || !whole.puts.add(key)) {
          return Optional.empty();
        }
      }
    }
    return Optional.of(whole);
  }

  private static Optional<Footprint> withNested(Footprint before, TxnRequest nested) {
    Optional<Footprint> success = footprint(nested.getSuccessList());
    Optional<Footprint> failure = footprint(nested.getFailureList());
    if (success.isEmpty()
        || failure.isEmpty()
        || conflict(before, success.get())
        || conflict(before, failure.get())) {
      return Optional.empty();
    }
    return Optional.of(union(before, union(success.get(), failure.get())));
  }

  /// Returns whether a put in a nested branch conflicts with a delete in the enclosing list or with
  /// a write by an earlier nested transaction.
  private static boolean conflict(Footprint before, Footprint branch) {
    return before.deletes.containsAnyOf(branch.puts) || haveCommonKey(before.puts, branch.puts);
  }

  private static boolean haveCommonKey(NavigableSet<ByteString> a, NavigableSet<ByteString> b) {
    return a.size() <= b.size()
        ? a.stream().anyMatch(b::contains)
        : b.stream().anyMatch(a::contains);
  }

  /// Merges two write sets in place, reusing the larger put set and the larger delete set.
  private static Footprint union(Footprint a, Footprint b) {
    return new Footprint(
        a.puts.size() >= b.puts.size() ? merged(a.puts, b.puts) : merged(b.puts, a.puts),
        a.deletes.spanCount() >= b.deletes.spanCount()
            ? merged(a.deletes, b.deletes)
            : merged(b.deletes, a.deletes));
  }

  private static NavigableSet<ByteString> merged(
      NavigableSet<ByteString> larger, NavigableSet<ByteString> smaller) {
    larger.addAll(smaller);
    return larger;
  }

  private static KeySpans merged(KeySpans larger, KeySpans smaller) {
    larger.addAll(smaller);
    return larger;
  }
}
