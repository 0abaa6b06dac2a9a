package io.kvorum.e2e.differential;

import io.grpc.Status;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.WatchCreateRequest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;

/// Sends each command to two servers and compares their results and watch events. All methods throw
/// on the first difference.
final class LockStep {
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(60);
  private static final int TAIL_LINES = 24;

  private final ServerDriver reference;
  private final ServerDriver subject;
  private final String origin;
  private final Deque<String> tail = new ArrayDeque<>();
  private final OutcomeCounts outcomeCounts = new OutcomeCounts();
  private int requests;
  private boolean hasUnsyncedWatchers;

  /// Creates the comparison.
  ///
  /// @param origin identifies the script in failure reports, so that it can be reproduced
  LockStep(ServerPair servers, String origin) {
    this.reference = servers.reference();
    this.subject = servers.subject();
    this.origin = origin;
  }

  /// Returns the number of requests sent to each server.
  int requests() {
    return requests;
  }

  OutcomeCounts outcomeCounts() {
    return outcomeCounts;
  }

  /// Sends a command to both servers, unless an expected difference applies. Returns the
  /// reference's result, if the command was sent to it.
  Optional<RpcResult> exchange(Command command) throws InterruptedException {
    Optional<ExpectedDifferences.Row> row =
        ExpectedDifferences.find(command, reference.implementation());
    if (row.isEmpty()) {
      return Optional.of(sendToBoth(command, UnaryOperator.identity()));
    }
    return switch (row.get().handling()) {
      case ExpectedDifferences.PartialComparison(var projection) ->
          Optional.of(sendToBoth(command, projection));
      case ExpectedDifferences.KvorumOnly kvorumOnly -> {
        if (subject.implementation() == Implementation.KVORUM) {
          sendToKvorum(command, kvorumOnly);
        }
        yield Optional.empty();
      }
    };
  }

  private RpcResult sendToBoth(Command command, UnaryOperator<RpcResult> projection)
      throws InterruptedException {
    appendToTail(command.line());
    requests++;
    hasUnsyncedWatchers |=
        command instanceof Command.WatchCreate create && create.request().getStartRevision() > 0;
    CompletableFuture<RpcResult> left = reference.send(command);
    CompletableFuture<RpcResult> right = subject.send(command);
    RpcResult expected = projection.apply(await(left));
    RpcResult actual = projection.apply(await(right));
    appendToTail("  " + expected.line());
    Optional<String> difference = Comparison.ofResults(command, expected, actual);
    if (difference.isPresent()) {
      throw failure("the responses differ", difference.get());
    }
    outcomeCounts.count(command, expected);
    return expected;
  }

  private void sendToKvorum(Command command, ExpectedDifferences.KvorumOnly kvorumOnly)
      throws InterruptedException {
    appendToTail(command.line() + "   (only to " + subject.implementation() + ")");
    requests++;
    RpcResult rpcResult = await(subject.send(command));
    if (!kvorumOnly.isExpected().test(rpcResult)) {
      throw failure(
          "not the response that the API asks for",
          "expected " + kvorumOnly.expectation() + ", got " + rpcResult.line());
    }
  }

  private static RpcResult await(CompletableFuture<RpcResult> response)
      throws InterruptedException {
    try {
      return response.get(RESPONSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      return RpcResult.failed(e);
    } catch (TimeoutException e) {
      return new RpcResult.Failed(
          Status.Code.DEADLINE_EXCEEDED, "no response within " + RESPONSE_TIMEOUT);
    }
  }

  /// Writes a marker, waits for all events up to it, and compares them.
  void syncWatches() throws InterruptedException {
    PutRequest marker = PutRequest.newBuilder().setKey(Keys.MARKER).build();
    RpcResult rpcResult = sendToBoth(new Command.Put(marker), UnaryOperator.identity());
    if (!(rpcResult instanceof RpcResult.Success(PutResponse put))) {
      throw failure("the marker was refused", rpcResult.line());
    }
    long revision = put.getHeader().getRevision();
    if (hasUnsyncedWatchers) {
      hasUnsyncedWatchers = false;
      probe(revision);
    }
    syncWatchesAt(revision);
  }

  /// Ensures that all unsynced watchers have caught up, including those with no events. etcd syncs
  /// them together every 100 ms, and a compaction before then would cancel them. Waits for a
  /// watcher on the last marker, which etcd syncs with or after the others.
  private void probe(long markerRevision) throws InterruptedException {
    WatchCreateRequest marker =
        WatchCreateRequest.newBuilder()
            .setKey(Keys.MARKER)
            .setStartRevision(markerRevision)
            .build();
    for (ServerDriver serverDriver : List.of(reference, subject)) {
      var _ = serverDriver.send(new Command.WatchReopen(WatchLog.PROBE_SLOT));
      RpcResult _ =
          await(serverDriver.send(new Command.WatchCreate(WatchLog.PROBE_SLOT, marker, -1)));
    }
  }

  /// Waits until both stores reach the revision and all events up to it have arrived, then compares
  /// the events.
  void syncWatchesAt(long revision) throws InterruptedException {
    for (ServerDriver serverDriver : List.of(reference, subject)) {
      Optional<String> missing = serverDriver.watches().awaitCaughtUp(revision);
      if (missing.isPresent()) {
        throw failure("events of " + serverDriver.implementation(), missing.get());
      }
      List<String> violations = serverDriver.watches().violations();
      if (!violations.isEmpty()) {
        throw failure(
            "watch rules broken by " + serverDriver.implementation(),
            String.join("\n", violations));
      }
    }
    Optional<String> difference =
        Comparison.ofEvents(reference.watches().takeNewEvents(), subject.watches().takeNewEvents());
    if (difference.isPresent()) {
      throw failure("the events differ", difference.get());
    }
    var expected = reference.watches().cancellations();
    var actual = subject.watches().cancellations();
    if (!expected.equals(actual)) {
      throw failure("compacted watchers end differently", expected + "\n  !=  " + actual);
    }
  }

  private void appendToTail(String line) {
    tail.addLast(line);
    if (tail.size() > TAIL_LINES) {
      tail.removeFirst();
    }
  }

  private AssertionError failure(String summary, String details) {
    List<String> lines = new ArrayList<>();
    lines.add(summary + " (" + reference.implementation() + ", " + subject.implementation() + "):");
    lines.add(details);
    lines.add("after " + requests + " requests of " + origin + "; the last ones were");
    lines.addAll(tail);
    return new AssertionError(String.join("\n", lines));
  }
}
