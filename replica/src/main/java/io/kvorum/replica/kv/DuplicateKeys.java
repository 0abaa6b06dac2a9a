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

/// Checks that a transaction does not change a key twice (spec/api.md §3.2).
///
/// Within one list of operations, with everything nested below it:
/// - two puts of one key conflict, unless one is in the success and the other in the failure branch
///   of the same nested transaction, of which only one runs;
/// - a put and a delete that covers its key conflict if either stands in the list itself; if both
///   are nested in different operations, only if the delete comes first;
/// - deletes never conflict with each other.
///
/// The two branches of the outermost transaction are checked separately. A delete without an end
/// covers all keys from its start on (etcd does not check these deletes).
///
/// The [Footprint] of a list is computed from the footprints of its nested lists. The smaller
/// footprint is always merged into the larger one, so the cost is O(n log² n) for n operations,
/// however they are nested.
final class DuplicateKeys {

  /// The keys that one list puts and deletes, nested operations included.
  private record Footprint(NavigableSet<ByteString> puts, KeySpans deletes) {
    static Footprint empty() {
      return new Footprint(new TreeSet<>(KEY_ORDER), new KeySpans());
    }
  }

  private DuplicateKeys() {}

  /// Tells whether the transaction changes a key twice. The caller must have checked its depth,
  /// because this method recurses ([RequestChecks#MAX_TXN_LEVELS]).
  static boolean in(TxnRequest transaction) {
    return footprint(transaction.getSuccessList()).isEmpty()
        || footprint(transaction.getFailureList()).isEmpty();
  }

  /// Returns the footprint of one list, or nothing if the list contains a conflict.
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

  /// Tells whether a put of a nested branch conflicts with a delete of the list itself or with a
  /// change by an earlier nested transaction.
  private static boolean conflict(Footprint before, Footprint branch) {
    return before.deletes.containsAnyOf(branch.puts) || haveCommonKey(before.puts, branch.puts);
  }

  private static boolean haveCommonKey(NavigableSet<ByteString> a, NavigableSet<ByteString> b) {
    return a.size() <= b.size()
        ? a.stream().anyMatch(b::contains)
        : b.stream().anyMatch(a::contains);
  }

  /// Merges two footprints. It modifies and reuses the larger set of puts and the larger set of
  /// deletes.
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
