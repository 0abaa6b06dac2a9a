package io.kvorum.replica.kv;

import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;

/// The operations that a transaction will run. All branches, including those of nested
/// transactions, are selected before any operation runs (spec/api.md §3.2).
///
/// @param succeeded whether the compares of the outermost transaction succeeded
public record TxnPath(boolean succeeded, List<Step> steps) {
  public TxnPath {
    steps = List.copyOf(steps);
  }

  /// Returns the puts, deletes and ranges, in order.
  List<RequestOp> operations() {
    List<RequestOp> operations = new ArrayList<>(steps.size());
    for (Step step : steps) {
      if (step instanceof Step.Operate(var operation)) {
        operations.add(operation);
      }
    }
    return operations;
  }

  /// An execution step.
  sealed interface Step {
    /// Runs a put, delete or range.
    record Operate(RequestOp operation) implements Step {}

    /// Enters a nested transaction. `succeeded` is the result of its compares.
    record Enter(boolean succeeded) implements Step {}

    /// Exits the innermost nested transaction.
    record Leave() implements Step {}
  }

  /// Selects the branches. Uses an explicit stack rather than recursion because clients control the
  /// nesting depth.
  static TxnPath choose(TxnRequest txn, TxnCompares guards) {
    boolean succeeded = guards.hold(txn.getCompareList());
    List<Step> steps = new ArrayList<>();
    Deque<Iterator<RequestOp>> open = new ArrayDeque<>();
    open.push(branch(txn, succeeded).iterator());
    while (true) {
      if (open.element().hasNext()) {
        RequestOp operation = open.element().next();
        if (operation.hasRequestTxn()) {
          TxnRequest nested = operation.getRequestTxn();
          boolean nestedSucceeded = guards.hold(nested.getCompareList());
          steps.add(new Step.Enter(nestedSucceeded));
          open.push(branch(nested, nestedSucceeded).iterator());
        } else {
          steps.add(new Step.Operate(operation));
        }
      } else {
        open.pop();
        if (open.isEmpty()) {
          return new TxnPath(succeeded, steps);
        }
        steps.add(new Step.Leave());
      }
    }
  }

  /// Returns whether any branch, including nested ones, contains a matching operation, regardless
  /// of which branches will run. Does not recurse.
  public static boolean mayRun(TxnRequest txn, Predicate<RequestOp> sought) {
    Deque<List<RequestOp>> open = new ArrayDeque<>();
    open.push(txn.getSuccessList());
    open.push(txn.getFailureList());
    while (!open.isEmpty()) {
      for (RequestOp operation : open.pop()) {
        if (sought.test(operation)) {
          return true;
        }
        if (operation.hasRequestTxn()) {
          open.push(operation.getRequestTxn().getSuccessList());
          open.push(operation.getRequestTxn().getFailureList());
        }
      }
    }
    return false;
  }

  private static List<RequestOp> branch(TxnRequest txn, boolean succeeded) {
    return succeeded ? txn.getSuccessList() : txn.getFailureList();
  }
}
