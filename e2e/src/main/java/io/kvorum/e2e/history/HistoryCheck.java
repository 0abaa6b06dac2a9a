package io.kvorum.e2e.history;

import io.kvorum.e2e.history.Outcome.Done;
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
public final class HistoryCheck {
  private final CommittedHistory committed;
  private final List<String> violations = new ArrayList<>();

  /// The operation that created each revision.
  private final NavigableMap<Long, Operation> writers = new TreeMap<>();

  private final Map<String, LeaseRecord> leaseOfKey = new HashMap<>();

  private HistoryCheck(CommittedHistory committed, List<LeaseRecord> leases) {
    this.committed = committed;
    leases.forEach(lease -> lease.keys.forEach(key -> leaseOfKey.put(key, lease)));
  }

  /// Returns a description of each violation; empty if the history is linearizable.
  public static List<String> violations(List<Operation> history, CommittedHistory committed) {
    return violations(history, committed, List.of());
  }

  /// Like [#violations(List, CommittedHistory)], but allows deletions caused by lease expiry or
  /// revocation. [LeaseCheck] verifies their timing.
  public static List<String> violations(
      List<Operation> history, CommittedHistory committed, List<LeaseRecord> leases) {
    HistoryCheck check = new HistoryCheck(committed, leases);
    check.checkNoGaps();
    check.checkWrites(history);
    check.checkRealTimeOrder(history);
    check.checkResponses(history);
    return check.violations;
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
    Map<String, List<Long>> revisionsOfValue = new HashMap<>();
    committed
        .revisions()
        .forEach(
            (revision, changes) ->
                changes.forEach(
                    change ->
                        change
                            .value()
                            .ifPresent(
                                value ->
                                    revisionsOfValue
                                        .computeIfAbsent(value, _ -> new ArrayList<>())
                                        .add(revision))));
    for (Operation operation : history) {
      Optional<String> value = valueOf(operation.request());
      if (value.isPresent()) {
        List<Long> found = revisionsOfValue.getOrDefault(value.get(), List.of());
        checkOccurrences(operation, found);
      } else if (isAcknowledgedWrite(operation)) {
        attribute(operation, revisionOf(operation));
      }
    }
    matchUnknownDeletes(history);
  }

  private void checkOccurrences(Operation operation, List<Long> found) {
    switch (operation.outcome()) {
      case Done(var revision, var succeeded, _) -> {
        List<Long> expected = succeeded ? List.of(revision) : List.of();
        if (!found.equals(expected)) {
          fail("lost or duplicated: %s is in revisions %s", operation, found);
        }
      }
      case Outcome.Rejected() -> {
        if (!found.isEmpty()) {
          fail("applied despite rejection: %s is in revisions %s", operation, found);
        }
      }
      case Outcome.Unknown() -> {
        if (found.size() > 1) {
          fail("lost or duplicated: %s is in revisions %s", operation, found);
        }
      }
    }
    found.stream().limit(1).forEach(revision -> attribute(operation, revision));
  }

  private void attribute(Operation operation, long revision) {
    Operation other = writers.put(revision, operation);
    if (other != null && !other.equals(operation)) {
      fail("revision %d is claimed by two operations: %s and %s", revision, other, operation);
    }
    List<Change> expected = ((Write) operation.request()).changes();
    if (!committed.at(revision).equals(expected)) {
      fail(
          "lost or altered write: %s does not match revision %d: %s",
          operation, revision, committed.at(revision));
    }
  }

  /// Matches deletes with unknown outcomes to revisions. A delete has no unique value, so it could
  /// account for any unclaimed revision that deletes its key. Greedily giving the earliest revision
  /// to the earliest operation is consistent with real time if any assignment is.
  private void matchUnknownDeletes(List<Operation> history) {
    Map<String, List<Operation>> open = new HashMap<>();
    history.stream()
        .filter(operation -> operation.outcome() instanceof Outcome.Unknown)
        .sorted(Comparator.comparingLong(Operation::invokedNanos))
        .forEach(
            operation -> {
              if (operation.request() instanceof Delete(var key)) {
                open.computeIfAbsent(key, _ -> new ArrayList<>()).add(operation);
              }
            });
    committed
        .revisions()
        .forEach(
            (revision, changes) -> {
              if (!writers.containsKey(revision) && !isLeaseDeletion(changes)) {
                Change first = changes.getFirst();
                List<Operation> candidates = open.getOrDefault(first.key(), List.of());
                if (first.value().isEmpty() && !candidates.isEmpty()) {
                  attribute(candidates.removeFirst(), revision);
                } else {
                  fail("no operation explains revision %d: %s", revision, changes);
                }
              }
            });
  }

  /// Whether the changes only delete keys attached to a single lease.
  private boolean isLeaseDeletion(List<Change> changes) {
    LeaseRecord lease = leaseOfKey.get(changes.getFirst().key());
    return lease != null
        && changes.stream()
            .allMatch(change -> change.value().isEmpty() && leaseOfKey.get(change.key()) == lease);
  }

  /// If one operation returned before another was invoked, their revisions must be in that order.
  private void checkRealTimeOrder(List<Operation> history) {
    List<Operation> done =
        history.stream().filter(operation -> operation.outcome() instanceof Done).toList();
    checkNoFutureReads(done);
    List<Operation> byReturn =
        done.stream()
            .filter(HistoryCheck::isLinearizable)
            .sorted(Comparator.comparingLong(Operation::returnedNanos))
            .toList();
    List<Operation> byInvocation =
        byReturn.stream().sorted(Comparator.comparingLong(Operation::invokedNanos)).toList();
    int returned = 0;
    Optional<Operation> newest = Optional.empty();
    for (Operation operation : byInvocation) {
      while (byReturn.get(returned).returnedNanos() < operation.invokedNanos()) {
        Operation before = byReturn.get(returned++);
        if (newest.isEmpty() || revisionOf(before) > revisionOf(newest.get())) {
          newest = Optional.of(before);
        }
      }
      long floor = newest.map(HistoryCheck::revisionOf).orElse(0L);
      long atLeast = isAcknowledgedWrite(operation) ? floor + 1 : floor;
      if (revisionOf(operation) < atLeast) {
        fail(
            "real-time order violated: %s is not ordered after %s, which returned before it was invoked",
            operation, newest.orElseThrow());
      }
    }
  }

  private void checkNoFutureReads(List<Operation> done) {
    NavigableMap<Long, Long> latestInvocation = new TreeMap<>();
    long latest = Long.MIN_VALUE;
    for (var write : writers.entrySet()) {
      latest = Math.max(latest, write.getValue().invokedNanos());
      latestInvocation.put(write.getKey(), latest);
    }
    for (Operation operation : done) {
      var seen = latestInvocation.floorEntry(revisionOf(operation));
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
        .filter(operation -> operation.outcome() instanceof Done)
        .sorted(Comparator.comparingLong(HistoryCheck::stateRevision))
        .forEach(operation -> checkResponse(operation, replay.to(stateRevision(operation))));
    CommittedHistory.Replay before = committed.new Replay();
    writers.forEach(
        (revision, operation) -> {
          if (operation.outcome() instanceof Outcome.Unknown) {
            Done done = Done.write(revision);
            checkResponse(operation.with(done), before.to(revision - 1));
          }
        });
  }

  private void checkResponse(Operation operation, NavigableMap<String, ObservedKeyValue> state) {
    Done done = (Done) operation.outcome();
    switch (operation.request()) {
      case Put _, PutAll _ -> {}
      case Delete(var key) -> {
        if (state.containsKey(key) != done.succeeded()) {
          fail("wrong result: %s found %s", operation, Optional.ofNullable(state.get(key)));
        }
      }
      case CompareAndPut(var key, var expected, _) -> {
        ObservedKeyValue current = state.get(key);
        boolean holds = expected == (current == null ? 0 : current.modRevision());
        if (holds != done.succeeded()) {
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
    if (!expected.equals(((Done) operation.outcome()).keyValues())) {
      fail("wrong state: %s should have returned %s", operation, expected);
    }
  }

  /// The revision whose state determines the response. For a write, that is the preceding revision.
  private static long stateRevision(Operation operation) {
    if (operation.request() instanceof HistoricalRange(_, _, var revision)) {
      return revision;
    }
    return isAcknowledgedWrite(operation) ? revisionOf(operation) - 1 : revisionOf(operation);
  }

  private static long revisionOf(Operation operation) {
    return operation.outcome() instanceof Done done ? done.revision() : 0;
  }

  private static boolean isAcknowledgedWrite(Operation operation) {
    return operation.request() instanceof Write
        && operation.outcome() instanceof Done(_, var succeeded, _)
        && succeeded;
  }

  private static boolean isLinearizable(Operation operation) {
    return !(operation.request() instanceof Range(_, _, var isSerializable) && isSerializable);
  }

  private static Optional<String> valueOf(Request request) {
    return switch (request) {
      case Put(_, var value) -> Optional.of(value);
      case CompareAndPut(_, _, var value) -> Optional.of(value);
      case PutAll(var changes) -> changes.getFirst().value();
      case Delete _, Range _, HistoricalRange _ -> Optional.empty();
    };
  }
}
