package io.kvorum.replica.kv;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.Projection;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Evaluates a transaction's compares against the state before the transaction (spec/api.md §3.2).
///
/// A single-key compare is a point lookup. The first range compare to be evaluated triggers one
/// [CompareSweep] for all of them, including those in nested transactions, so a transaction scans
/// each key at most once. Not thread-safe.
public final class TxnCompareEvaluator {
  private final TxnRequest txn;
  private final BiFunction<ByteString, Projection, Optional<StoredKeyValue>> lookup;
  private final Function<RangeQuery, RangeCursor> cursors;
  private final Runnable yieldHook;
  private @Nullable Set<Compare> failedRanges; // null until the sweep has run

  /// @param yieldHook called before each lookup and each range chunk, while no iterator is open. It
  ///   can throw to cancel the evaluation
  public TxnCompareEvaluator(
      TxnRequest txn,
      BiFunction<ByteString, Projection, Optional<StoredKeyValue>> lookup,
      Function<RangeQuery, RangeCursor> cursors,
      Runnable yieldHook) {
    this.txn = txn;
    this.lookup = lookup;
    this.cursors = cursors;
    this.yieldHook = yieldHook;
  }

  /// Returns an evaluator for a read-only transaction on a pinned read view.
  ///
  /// @param yieldHook see the constructor
  public static TxnCompareEvaluator at(ReadView view, TxnRequest txn, Runnable yieldHook) {
    BiFunction<ByteString, Projection, Optional<StoredKeyValue>> lookup =
        (key, projection) ->
            view
                .range(RangeQuery.all(KeyRange.single(key)).withProjection(projection))
                .kvs()
                .stream()
                .findFirst();
    return new TxnCompareEvaluator(txn, lookup, view::cursor, yieldHook);
  }

  /// Returns whether all compares succeed. They must belong to this transaction or a nested one.
  public boolean allMatch(List<Compare> compares) {
    for (Compare compare : compares) {
      if (!matches(compare)) {
        return false;
      }
    }
    return true;
  }

  private boolean matches(Compare compare) {
    if (isRange(compare)) {
      if (failedRanges == null) {
        failedRanges = CompareSweep.findFailures(allRangeCompares(), cursors, yieldHook);
      }
      return !failedRanges.contains(compare);
    }
    yieldHook.run();
    return lookup
        .apply(compare.getKey(), CompareEvaluator.projectionFor(List.of(compare)))
        .map(kv -> CompareEvaluator.matches(compare, kv))
        .orElseGet(() -> CompareEvaluator.matchesMissingKey(compare));
  }

  private static boolean isRange(Compare compare) {
    return !compare.getRangeEnd().isEmpty();
  }

  private List<Compare> allRangeCompares() {
    List<Compare> compares = new ArrayList<>();
    Deque<TxnRequest> pending = new ArrayDeque<>(List.of(txn));
    while (!pending.isEmpty()) {
      TxnRequest next = pending.pop();
      next.getCompareList().stream().filter(TxnCompareEvaluator::isRange).forEach(compares::add);
      for (List<RequestOp> branch : List.of(next.getSuccessList(), next.getFailureList())) {
        for (RequestOp operation : branch) {
          if (operation.hasRequestTxn()) {
            pending.push(operation.getRequestTxn());
          }
        }
      }
    }
    return compares;
  }
}
