package io.kvorum.cli.mirror;

import io.grpc.Status;
import io.kvorum.client.Client;
import io.kvorum.client.ClientException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/// One of the two clusters. A request that fails for a reason that may pass is made again until it
/// succeeds. So it must do no harm if it is carried out twice.
///
/// If a cluster does not answer the very first request, the mirror ends: the address is probably
/// wrong.
final class RetryingClient {
  private static final long PAUSE_MILLIS = 500;
  private static final int MOST_AT_ONCE = 256;

  /// The codes of failures that would only come back.
  private static final Set<Status.Code> LASTING =
      Set.of(
          Status.Code.INVALID_ARGUMENT,
          Status.Code.FAILED_PRECONDITION,
          Status.Code.OUT_OF_RANGE,
          Status.Code.PERMISSION_DENIED,
          Status.Code.UNAUTHENTICATED,
          Status.Code.UNIMPLEMENTED);

  private final String name;
  private final Client client;
  private final CompletableFuture<Void> stop;
  private final StatusLog report;
  private boolean hasAnswered;

  /// @param stop completes when the mirror is asked to end; then nothing is repeated any more
  RetryingClient(String name, Client client, Consumer<String> lines, CompletableFuture<Void> stop) {
    this.name = name;
    this.client = client;
    this.stop = stop;
    this.report = new StatusLog(lines);
  }

  Client client() {
    return client;
  }

  <R> R ask(Function<Client, CompletableFuture<R>> request) {
    return answer(request.apply(client), () -> request.apply(client));
  }

  /// Makes a request that is not worth repeating. The result is empty if it fails.
  <R> Optional<R> askOnce(Function<Client, CompletableFuture<R>> request) {
    return request.apply(client).handle((answer, _) -> Optional.ofNullable(answer)).join();
  }

  /// Makes a request about each of the subjects, many at once, and returns the answers in the same
  /// order.
  <A, R> List<R> askAll(List<A> subjects, BiFunction<Client, A, CompletableFuture<R>> request) {
    List<R> answers = new ArrayList<>();
    for (int first = 0; first < subjects.size(); first += MOST_AT_ONCE) {
      List<A> some = subjects.subList(first, Math.min(subjects.size(), first + MOST_AT_ONCE));
      List<CompletableFuture<R>> running =
          some.stream().map(subject -> request.apply(client, subject)).toList();
      for (int i = 0; i < some.size(); i++) {
        A subject = some.get(i);
        answers.add(answer(running.get(i), () -> request.apply(client, subject)));
      }
    }
    return answers;
  }

  private <R> R answer(CompletableFuture<R> first, Supplier<CompletableFuture<R>> again) {
    CompletableFuture<R> running = first;
    while (true) {
      try {
        R answer = running.join();
        hasAnswered = true;
        return answer;
      } catch (CompletionException e) {
        endure(e);
        running = again.get();
      }
    }
  }

  /// Waits a moment after a failure that may pass, and throws any other.
  void endure(CompletionException failed) {
    if (!(failed.getCause() instanceof ClientException failure)) {
      throw failed;
    }
    if (LASTING.contains(failure.code()) || isTooLarge(failure)) {
      throw failure;
    }
    if (!hasAnswered) {
      throw new MirrorFailure("cannot reach " + name + ": " + failure.getMessage());
    }
    report.mention("waiting for " + name + ": " + failure.getMessage());
    var _ = stop.copy().completeOnTimeout(null, PAUSE_MILLIS, TimeUnit.MILLISECONDS).join();
    if (stop.isDone()) {
      throw new MirrorFailure("stopped while waiting for " + name + "; the same command goes on");
    }
  }

  /// Whether an answer was larger than the server may send or this program accepts.
  static boolean isTooLarge(ClientException failure) {
    return failure.code() == Status.Code.RESOURCE_EXHAUSTED
        && !String.valueOf(failure.getMessage()).startsWith("etcdserver: ");
  }
}
