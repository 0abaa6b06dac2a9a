package io.kvorum.e2e.history;

import io.kvorum.e2e.history.Outcome.Completed;
import io.kvorum.e2e.history.Request.CompareAndPut;
import io.kvorum.e2e.history.Request.Delete;
import io.kvorum.e2e.history.Request.HistoricalRange;
import io.kvorum.e2e.history.Request.Put;
import io.kvorum.e2e.history.Request.PutAll;
import io.kvorum.e2e.history.Request.Range;
import io.kvorum.e2e.history.Request.Write;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// Checks that a recorded history is linearizable.
///
/// Unlike a general linearizability checker, this one does not search for a valid order, because
/// revisions already define it. It compares each response with the state at the revision in its
/// header, and the revision order with the real-time order of the operations, in O(n log n) time.
public final class LinearizabilityChecker {
  private final CommittedHistory committed;
  private final List<String> violations = new ArrayList<>();

  /// The operation that created each revision.
  private final NavigableMap<Long, Operation> writers = new TreeMap<>();

  private final Map<String, LeaseRecord> leasesByKey = new HashMap<>();

  private LinearizabilityChecker(CommittedHistory committed, List<LeaseRecord> leases) {
    this.committed = committed;
    leases.forEach(lease -> lease.keys().forEach(key -> leasesByKey.put(key, lease)));
  }

  /// Returns a description of each violation; empty if the history is linearizable.
  public static List<String> violations(List<Operation> history, CommittedHistory committed) {
    return violations(history, committed, List.of());
  }

  /// Like [#violations(List, CommittedHistory)], but allows deletions caused by lease expiry or
  /// revocation. [LeaseRecord] verifies their timing.
  public static List<String> violations(
      List<Operation> history, CommittedHistory committed, List<LeaseRecord> leases) {
    LinearizabilityChecker checker = new LinearizabilityChecker(committed, leases);
    checker.checkNoGaps();
    checker.checkWrites(history);
    checker.checkRealTimeOrder(history);
    checker.checkResponses(history);
    return checker.violations;
  }

  @SuppressWarnings("AnnotateFormatMethod") // The annotation would add a dependency.
  private void fail(String format, Object... details) {
    violations.add(format.formatted(details));
  }

  private void checkNoGaps() {
    long expected = committed.revisions().isEmpty() ? 0 : committed.revisions().firstKey();
    for (var revision : committed.revisions().entrySet()) {
      if (revision.getKey() != expected || revision.getValue().isEmpty()) {
        fail("revision %d is missing or empty", expected);
      }
      expected = revision.getKey() + 1;
    }
  }

  /// An acknowledged write must appear in exactly one revision, a rejected write in none, and a
  /// write with an unknown outcome in at most one. No other changes may exist.
  private void checkWrites(List<Operation> history) {
    Map<String, List<Long>> revisionsByValue = new HashMap<>();
    committed
        .revisions()
        .forEach((revision, changes) ->
            changes.forEach(change ->
                change
                    .value()
                    .ifPresent(value ->
                        revisionsByValue
                            .computeIfAbsent(value, _ -> new ArrayList<>())
                            .add(revision))));
    for (Operation operation : history) {
      Optional<String> value = writtenValue(operation.request());
      if (value.isPresent()) {
        List<Long> actualRevisions = revisionsByValue.getOrDefault(value.get(), List.of());
        checkOccurrences(operation, actualRevisions);
      } else if (isAcknowledgedWrite(operation)) {
        assignRevision(operation, responseRevision(operation));
      }
    }
    matchUnknownDeletes(history);
  }

  private void checkOccurrences(Operation operation, List<Long> actualRevisions) {
    switch (operation.outcome()) {
      case Completed(var revision, var succeeded, _) -> {
        List<Long> expected = succeeded ? List.of(revision) : List.of();
        if (!actualRevisions.equals(expected)) {
          fail("lost or duplicated: %s is in revisions %s", operation, actualRevisions);
        }
      }
      case Outcome.Rejected() -> {
        if (!actualRevisions.isEmpty()) {
          fail("applied despite rejection: %s is in revisions %s", operation, actualRevisions);
        }
      }
      case Outcome.Unknown() -> {
        if (actualRevisions.size() > 1) {
          fail("lost or duplicated: %s is in revisions %s", operation, actualRevisions);
        }
      }
    }
    actualRevisions.stream().limit(1).forEach(revision -> assignRevision(operation, revision));
  }

  private void assignRevision(Operation operation, long revision) {
    Operation other = writers.put(revision, operation);
    if (other != null && !other.equals(operation)) {
      fail("revision %d is claimed by two operations: %s and %s", revision, other, operation);
    }
    List<Change> expected = ((Write) operation.request()).changes();
    if (!committed.changesAt(revision).equals(expected)) {
      fail(
          "lost or altered write: %s does not match revision %d: %s",
          operation, revision, committed.changesAt(revision));
    }
  }

  /// Matches deletes with unknown outcomes to revisions. A delete has no unique value, so it could
  /// account for any unclaimed revision that deletes its key. Greedily assigning the earliest
  /// revision to the earliest operation preserves real-time order whenever any assignment does.
  private void matchUnknownDeletes(List<Operation> history) {
    Map<String, List<Operation>> pendingDeletes = new HashMap<>();
    history.stream()
        .filter(operation -> operation.outcome() instanceof Outcome.Unknown)
        .sorted(Comparator.comparingLong(Operation::invokedNanos))
        .forEach(operation -> {
          if (operation.request() instanceof Delete(var key)) {
            pendingDeletes.computeIfAbsent(key, _ -> new ArrayList<>()).add(operation);
          }
        });
    committed
        .revisions()
        .forEach((revision, changes) -> {
          if (!writers.containsKey(revision) && !isLeaseDeletion(changes)) {
            Change first = changes.getFirst();
            List<Operation> candidates = pendingDeletes.getOrDefault(first.key(), List.of());
            if (first.value().isEmpty() && !candidates.isEmpty()) {
              assignRevision(candidates.removeFirst(), revision);
            } else {
              fail("no operation explains revision %d: %s", revision, changes);
            }
          }
        });
  }

  /// Whether the changes only delete keys attached to a single lease.
  private boolean isLeaseDeletion(List<Change> changes) {
    LeaseRecord lease = leasesByKey.get(changes.getFirst().key());
    return lease != null
        && changes.stream()
            .allMatch(change -> change.value().isEmpty() && leasesByKey.get(change.key()) == lease);
  }

  /// If one operation returned before another was invoked, their revisions must be in that order.
  private void checkRealTimeOrder(List<Operation> history) {
    List<Operation> completed =
        history.stream().filter(operation -> operation.outcome() instanceof Completed).toList();
    checkNoFutureReads(completed);
    List<Operation> byReturn =
        completed.stream()
            .filter(LinearizabilityChecker::isLinearizable)
            .sorted(Comparator.comparingLong(Operation::returnedNanos))
            .toList();
    List<Operation> byInvocation =
        byReturn.stream().sorted(Comparator.comparingLong(Operation::invokedNanos)).toList();
    int returnedCount = 0;
    Optional<Operation> maxRevisionOperation = Optional.empty();
    for (Operation operation : byInvocation) {
      while (byReturn.get(returnedCount).returnedNanos() < operation.invokedNanos()) {
        Operation before = byReturn.get(returnedCount++);
        if (maxRevisionOperation.isEmpty()
            || responseRevision(before) > responseRevision(maxRevisionOperation.get())) {
          maxRevisionOperation = Optional.of(before);
        }
      }
      long floor = maxRevisionOperation.map(LinearizabilityChecker::responseRevision).orElse(0L);
      long minRevision = isAcknowledgedWrite(operation) ? floor + 1 : floor;
      if (responseRevision(operation) < minRevision) {
        fail(
            "real-time order violated: %s is not ordered after %s, which returned before it was invoked",
            operation, maxRevisionOperation.orElseThrow());
      }
    }
  }

  private void checkNoFutureReads(List<Operation> completed) {
    NavigableMap<Long, Long> latestInvocation = new TreeMap<>();
    long latest = Long.MIN_VALUE;
    for (var write : writers.entrySet()) {
      latest = Math.max(latest, write.getValue().invokedNanos());
      latestInvocation.put(write.getKey(), latest);
    }
    for (Operation operation : completed) {
      var seen = latestInvocation.floorEntry(responseRevision(operation));
      if (seen != null && seen.getValue() > operation.returnedNanos()) {
        fail("future read: %s observed a write that was invoked after it returned", operation);
      }
    }
  }

  /// Every response must match the state at its revision, and every write's precondition must have
  /// held, even if the client never received the response.
  private void checkResponses(List<Operation> history) {
    CommittedHistory.Replay replay = committed.new Replay();
    history.stream()
        .filter(operation -> operation.outcome() instanceof Completed)
        .sorted(Comparator.comparingLong(LinearizabilityChecker::stateRevision))
        .forEach(operation -> checkResponse(operation, replay.advanceTo(stateRevision(operation))));
    CommittedHistory.Replay before = committed.new Replay();
    writers.forEach((revision, operation) -> {
      if (operation.outcome() instanceof Outcome.Unknown) {
        Completed completed = Completed.write(revision);
        checkResponse(operation.withOutcome(completed), before.advanceTo(revision - 1));
      }
    });
  }

  private void checkResponse(Operation operation, NavigableMap<String, ObservedKeyValue> state) {
    Completed completed = (Completed) operation.outcome();
    switch (operation.request()) {
      case Put _, PutAll _ -> {}
      case Delete(var key) -> {
        if (state.containsKey(key) != completed.succeeded()) {
          fail("wrong result: %s found %s", operation, Optional.ofNullable(state.get(key)));
        }
      }
      case CompareAndPut(var key, var expected, _) -> {
        ObservedKeyValue current = state.get(key);
        boolean matches = expected == (current == null ? 0 : current.modRevision());
        if (matches != completed.succeeded()) {
          fail("wrong result: %s compared with %s", operation, Optional.ofNullable(current));
        }
      }
      case Range(var from, var to, _) -> checkState(operation, state.subMap(from, true, to, false));
      case HistoricalRange(var from, var to, _) ->
          checkState(operation, state.subMap(from, true, to, false));
    }
  }

  private void checkState(Operation operation, NavigableMap<String, ObservedKeyValue> state) {
    List<ObservedKeyValue> expected = List.copyOf(state.values());
    if (!expected.equals(((Completed) operation.outcome()).keyValues())) {
      fail("wrong state: %s should have returned %s", operation, expected);
    }
  }

  /// The revision whose state determines the response. For a write, that is the preceding revision.
  private static long stateRevision(Operation operation) {
    if (operation.request() instanceof HistoricalRange(_, _, var revision)) {
      return revision;
    }
    return isAcknowledgedWrite(operation)
        ? responseRevision(operation) - 1
        : responseRevision(operation);
  }

  private static long responseRevision(Operation operation) {
    return operation.outcome() instanceof Completed completed ? completed.revision() : 0;
  }

  private static boolean isAcknowledgedWrite(Operation operation) {
    return operation.request() instanceof Write
        && operation.outcome() instanceof Completed(_, var succeeded, _)
        && succeeded;
  }

  private static boolean isLinearizable(Operation operation) {
    return !(operation.request() instanceof Range(_, _, var isSerializable) && isSerializable);
  }

  private static Optional<String> writtenValue(Request request) {
    return switch (request) {
      case Put(_, var value) -> Optional.of(value);
      case CompareAndPut(_, _, var value) -> Optional.of(value);
      case PutAll(var changes) -> changes.getFirst().value();
      case Delete _, Range _, HistoricalRange _ -> Optional.empty();
    };
  }
}
