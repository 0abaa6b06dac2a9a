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
      if (step instanceof Step.Execute(var operation)) {
        operations.add(operation);
      }
    }
    return operations;
  }

  /// An execution step.
  public sealed interface Step {
    /// Runs a put, delete or range.
    record Execute(RequestOp operation) implements Step {}

    /// Enters a nested transaction. `succeeded` is the result of its compares.
    record Enter(boolean succeeded) implements Step {}

    /// Exits the innermost nested transaction.
    record Exit() implements Step {}
  }

  /// Selects the branches. Uses an explicit stack rather than recursion because clients control the
  /// nesting depth.
  public static TxnPath select(TxnRequest txn, TxnCompareEvaluator compares) {
    boolean succeeded = compares.allMatch(txn.getCompareList());
    List<Step> steps = new ArrayList<>();
    Deque<Iterator<RequestOp>> stack = new ArrayDeque<>();
    stack.push(branch(txn, succeeded).iterator());
    while (true) {
      if (stack.element().hasNext()) {
        RequestOp operation = stack.element().next();
        if (operation.hasRequestTxn()) {
          TxnRequest nested = operation.getRequestTxn();
          boolean nestedSucceeded = compares.allMatch(nested.getCompareList());
          steps.add(new Step.Enter(nestedSucceeded));
          stack.push(branch(nested, nestedSucceeded).iterator());
        } else {
          steps.add(new Step.Execute(operation));
        }
      } else {
        stack.pop();
        if (stack.isEmpty()) {
          return new TxnPath(succeeded, steps);
        }
        steps.add(new Step.Exit());
      }
    }
  }

  /// Returns whether any branch, including nested ones, contains a matching operation, regardless
  /// of which branches will run. Does not recurse.
  public static boolean containsOperation(TxnRequest txn, Predicate<RequestOp> predicate) {
    Deque<List<RequestOp>> stack = new ArrayDeque<>();
    stack.push(txn.getSuccessList());
    stack.push(txn.getFailureList());
    while (!stack.isEmpty()) {
      for (RequestOp operation : stack.pop()) {
        if (predicate.test(operation)) {
          return true;
        }
        if (operation.hasRequestTxn()) {
          stack.push(operation.getRequestTxn().getSuccessList());
          stack.push(operation.getRequestTxn().getFailureList());
        }
      }
    }
    return false;
  }

  private static List<RequestOp> branch(TxnRequest txn, boolean succeeded) {
    return succeeded ? txn.getSuccessList() : txn.getFailureList();
  }
}
