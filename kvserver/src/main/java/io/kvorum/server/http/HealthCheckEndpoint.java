package io.kvorum.server.http;

import io.kvorum.server.transport.net.HttpExchange;
import io.kvorum.server.transport.net.RequestHead;
import io.kvorum.server.transport.net.SimpleHttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/// Serves `/livez` or `/readyz` by running a list of named checks. Each check is also exposed at
/// its own subpath (spec/operations.md §2.2).
final class HealthCheckEndpoint implements HttpExchange.Handler {
  private final String path;
  private final List<Check> checks;
  private final BiConsumer<String, Boolean> listener;

  /// A named check. It reports an error message, or empty on success.
  record Check(String name, Consumer<Consumer<Optional<String>>> probe) {}

  HealthCheckEndpoint(String path, List<Check> checks, BiConsumer<String, Boolean> listener) {
    this.path = path;
    this.checks = List.copyOf(checks);
    this.listener = listener;
  }

  static HealthCheckEndpoint livez(HealthProbes probes, BiConsumer<String, Boolean> listener) {
    return new HealthCheckEndpoint(
        "/livez",
        List.of(
            new Check("serializable_read", probes::checkSerializableRead),
            new Check("disk", callback -> callback.accept(probes.checkDiskLiveness()))),
        listener);
  }

  static HealthCheckEndpoint readyz(HealthProbes probes, BiConsumer<String, Boolean> listener) {
    return new HealthCheckEndpoint(
        "/readyz",
        List.of(
            new Check("data_corruption", callback -> callback.accept(checkCorruption(probes))),
            new Check("serializable_read", probes::checkSerializableRead),
            new Check("linearizable_read", probes::checkLinearizableRead),
            new Check("non_learner", callback -> callback.accept(checkNotLearner(probes))),
            new Check("disk", callback -> callback.accept(probes.checkDiskReadiness()))),
        listener);
  }

  private static Optional<String> checkCorruption(HealthProbes probes) {
    return probes.alarms().contains("CORRUPT")
        ? Optional.of("alarm activated: CORRUPT")
        : Optional.empty();
  }

  private static Optional<String> checkNotLearner(HealthProbes probes) {
    return probes.isLearner() ? Optional.of("not supported for learner") : Optional.empty();
  }

  /// Returns the base path and the subpath of each check.
  List<String> paths() {
    List<String> paths = new ArrayList<>(List.of(path));
    checks.forEach(check -> paths.add(path + "/" + check.name()));
    return paths;
  }

  @Override
  public void handle(HttpExchange exchange) {
    RequestHead request = exchange.request();
    List<Check> selected = new ArrayList<>();
    for (Check check : checks) {
      boolean isRequestedByName = request.path().equals(path + "/" + check.name());
      boolean isBasePath = request.path().equals(path);
      if (isRequestedByName
          || (isBasePath && !request.parameters("exclude").contains(check.name()))) {
        selected.add(check);
      }
    }
    new CheckRun(selected, request.query().containsKey("verbose"), exchange).start();
  }

  /// Aggregates the checks for one request, which can complete on different threads.
  private final class CheckRun {
    private final List<Check> selected;
    private final boolean verbose;
    private final HttpExchange exchange;
    private final AtomicReferenceArray<Optional<String>> errors;
    private final AtomicInteger remaining;

    CheckRun(List<Check> selected, boolean verbose, HttpExchange exchange) {
      this.selected = selected;
      this.verbose = verbose;
      this.exchange = exchange;
      this.errors = new AtomicReferenceArray<>(Math.max(1, selected.size()));
      this.remaining = new AtomicInteger(selected.size());
    }

    void start() {
      if (selected.isEmpty()) {
        exchange.send(SimpleHttpResponse.text(200, "ok\n"));
      }
      for (int i = 0; i < selected.size(); i++) {
        int index = i;
        selected.get(i).probe().accept(error -> onCheckComplete(index, error));
      }
    }

    private void onCheckComplete(int index, Optional<String> error) {
      errors.set(index, error);
      listener.accept(selected.get(index).name(), error.isEmpty());
      if (remaining.decrementAndGet() == 0) {
        respond();
      }
    }

    private void respond() {
      StringBuilder lines = new StringBuilder();
      boolean healthy = true;
      for (int i = 0; i < selected.size(); i++) {
        Optional<String> error = errors.get(i);
        healthy &= error.isEmpty();
        String name = selected.get(i).name();
        lines.append(
            error
                .map(message -> "[-]" + name + " failed: " + message + "\n")
                .orElse("[+]" + name + " ok\n"));
      }
      if (healthy) {
        exchange.send(SimpleHttpResponse.text(200, (verbose ? lines : "") + "ok\n"));
      } else {
        exchange.send(SimpleHttpResponse.text(503, lines + "\n"));
      }
    }
  }
}
