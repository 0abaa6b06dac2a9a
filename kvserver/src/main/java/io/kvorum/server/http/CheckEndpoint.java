package io.kvorum.server.http;

import io.kvorum.server.net.HttpAnswer;
import io.kvorum.server.net.HttpExchange;
import io.kvorum.server.net.RequestHead;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/// Serves `/livez` or `/readyz` by running a list of named checks. Each check is also exposed at
/// its own subpath (spec/operations.md §2.2).
final class CheckEndpoint implements HttpExchange.Handler {
  private final String path;
  private final List<Check> checks;
  private final BiConsumer<String, Boolean> listener;

  /// A named check. It reports an error message, or empty on success.
  record Check(String name, Consumer<Consumer<Optional<String>>> run) {}

  CheckEndpoint(String path, List<Check> checks, BiConsumer<String, Boolean> listener) {
    this.path = path;
    this.checks = List.copyOf(checks);
    this.listener = listener;
  }

  static CheckEndpoint livez(HealthProbes probes, BiConsumer<String, Boolean> listener) {
    return new CheckEndpoint(
        "/livez",
        List.of(
            new Check("serializable_read", probes::readLocally),
            new Check("disk", outcome -> outcome.accept(probes.diskLivenessProblem()))),
        listener);
  }

  static CheckEndpoint readyz(HealthProbes probes, BiConsumer<String, Boolean> listener) {
    return new CheckEndpoint(
        "/readyz",
        List.of(
            new Check("data_corruption", outcome -> outcome.accept(corruption(probes))),
            new Check("serializable_read", probes::readLocally),
            new Check("linearizable_read", probes::readLinearizably),
            new Check("non_learner", outcome -> outcome.accept(learner(probes))),
            new Check("disk", outcome -> outcome.accept(probes.diskReadinessProblem()))),
        listener);
  }

  private static Optional<String> corruption(HealthProbes probes) {
    return probes.alarms().contains("CORRUPT")
        ? Optional.of("alarm activated: CORRUPT")
        : Optional.empty();
  }

  private static Optional<String> learner(HealthProbes probes) {
    return probes.isLearner() ? Optional.of("not supported for learner") : Optional.empty();
  }

  /// Returns the base path, with and without a trailing slash, and the subpath of each check.
  List<String> paths() {
    List<String> paths = new ArrayList<>(List.of(path, path + "/"));
    checks.forEach(check -> paths.add(path + "/" + check.name()));
    return paths;
  }

  @Override
  public void handle(HttpExchange exchange) {
    RequestHead request = exchange.request();
    List<Check> asked = new ArrayList<>();
    for (Check check : checks) {
      boolean named = request.path().equals(path + "/" + check.name());
      boolean all = request.path().equals(path) || request.path().equals(path + "/");
      if (named || (all && !request.parameters("exclude").contains(check.name()))) {
        asked.add(check);
      }
    }
    new Round(asked, request.query().containsKey("verbose"), exchange).start();
  }

  /// Aggregates the checks for one request, which can complete on different threads.
  private final class Round {
    private final List<Check> asked;
    private final boolean verbose;
    private final HttpExchange exchange;
    private final AtomicReferenceArray<Optional<String>> problems;
    private final AtomicInteger open;

    Round(List<Check> asked, boolean verbose, HttpExchange exchange) {
      this.asked = asked;
      this.verbose = verbose;
      this.exchange = exchange;
      this.problems = new AtomicReferenceArray<>(Math.max(1, asked.size()));
      this.open = new AtomicInteger(asked.size());
    }

    void start() {
      if (asked.isEmpty()) {
        exchange.send(HttpAnswer.text(200, "ok\n"));
      }
      for (int i = 0; i < asked.size(); i++) {
        int at = i;
        asked.get(i).run().accept(problem -> ended(at, problem));
      }
    }

    private void ended(int at, Optional<String> problem) {
      problems.set(at, problem);
      listener.accept(asked.get(at).name(), problem.isEmpty());
      if (open.decrementAndGet() == 0) {
        answer();
      }
    }

    private void answer() {
      StringBuilder lines = new StringBuilder();
      boolean healthy = true;
      for (int i = 0; i < asked.size(); i++) {
        Optional<String> problem = problems.get(i);
        healthy &= problem.isEmpty();
        String name = asked.get(i).name();
        lines.append(
            problem
                .map(text -> "[-]" + name + " failed: " + text + "\n")
                .orElse("[+]" + name + " ok\n"));
      }
      if (healthy) {
        exchange.send(HttpAnswer.text(200, (verbose ? lines : "") + "ok\n"));
      } else {
        exchange.send(HttpAnswer.text(503, lines.toString()));
      }
    }
  }
}
