package io.kvorum.e2e.nemesis;

import io.kvorum.client.core.RpcException;
import io.kvorum.e2e.history.Operation;
import io.kvorum.e2e.history.Outcome;
import io.kvorum.e2e.history.Outcome.Completed;
import io.kvorum.e2e.history.Request;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;

/// Records every client request in a run and its outcome as seen by the client. Thread-safe.
final class Recorder {
  private final Queue<Operation> operations = new ConcurrentLinkedQueue<>();
  private final Queue<Long> writeTimesNanos = new ConcurrentLinkedQueue<>();
  private final LongAdder writes = new LongAdder();
  private final Map<String, LongAdder> counts = new ConcurrentSkipListMap<>();

  /// Makes a call and records it in the history. Returns the response, if any.
  ///
  /// @param toOutcome converts the response to an outcome
  <RespT> Optional<RespT> call(
      String client,
      Request request,
      Supplier<CompletableFuture<RespT>> call,
      Function<RespT, Completed> toOutcome) {
    long invokedNanos = System.nanoTime();
    try {
      RespT response = call.get().join();
      long returnedNanos = System.nanoTime();
      Completed outcome = toOutcome.apply(response);
      add(new Operation(client, invokedNanos, returnedNanos, request, outcome));
      if (request instanceof Request.Write && outcome.succeeded()) {
        writeTimesNanos.add(returnedNanos);
        writes.increment();
      }
      count(kind(request), "done");
      return Optional.of(response);
    } catch (CompletionException e) {
      RpcException.Outcome outcome = outcomeOf(e);
      add(
          new Operation(
              client, invokedNanos, System.nanoTime(), request, toHistoryOutcome(outcome)));
      count(kind(request), name(outcome));
      return Optional.empty();
    }
  }

  /// Makes a call that does not directly modify a key, and only counts its outcome.
  <RespT> Optional<RespT> callUnrecorded(String kind, Supplier<CompletableFuture<RespT>> call) {
    try {
      RespT response = call.get().join();
      count(kind, "done");
      return Optional.of(response);
    } catch (CompletionException e) {
      count(kind, name(outcomeOf(e)));
      return Optional.empty();
    }
  }

  void count(String kind, String outcome) {
    counts.computeIfAbsent(kind + " " + outcome, _ -> new LongAdder()).increment();
  }

  private void add(Operation operation) {
    operations.add(operation);
  }

  private static RpcException.Outcome outcomeOf(CompletionException failure) {
    if (failure.getCause() instanceof RpcException known) {
      return known.outcome();
    }
    throw failure;
  }

  /// A write that was applied but whose response was lost has no known revision, so its outcome
  /// also counts as unknown.
  private static Outcome toHistoryOutcome(RpcException.Outcome outcome) {
    return switch (outcome) {
      case NOT_APPLIED -> new Outcome.Rejected();
      case APPLIED, UNKNOWN -> new Outcome.Unknown();
    };
  }

  private static String name(RpcException.Outcome outcome) {
    return switch (outcome) {
      case NOT_APPLIED -> "not applied";
      case APPLIED -> "done, no response";
      case UNKNOWN -> "unknown";
    };
  }

  private static String kind(Request request) {
    return switch (request) {
      case Request.Put _ -> "put";
      case Request.PutAll _ -> "txn";
      case Request.CompareAndPut _ -> "cas";
      case Request.Delete _ -> "delete";
      case Request.HistoricalRange _ -> "past range";
      case Request.Range range -> range.isSerializable() ? "serializable range" : "range";
    };
  }

  List<Operation> operations() {
    return List.copyOf(operations);
  }

  /// Returns the number of writes acknowledged so far.
  long writes() {
    return writes.sum();
  }

  /// Returns the times at which writes were acknowledged, in order.
  List<Long> writeTimesNanos() {
    return writeTimesNanos.stream().sorted().toList();
  }

  /// Returns the call counts, keyed by `kind outcome`.
  Map<String, Long> counts() {
    Map<String, Long> numbers = new TreeMap<>();
    counts.forEach((name, count) -> numbers.put(name, count.sum()));
    return numbers;
  }
}
