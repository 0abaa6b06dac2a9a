package io.kvorum.server.http;

import io.kvorum.server.net.HttpAnswer;
import io.kvorum.server.net.HttpExchange;
import io.kvorum.server.net.RequestHead;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Serves `/health`, a single status for load balancers and legacy probes (spec/operations.md
/// §2.1). Checks for alarms, then for a leader, and then performs a read. `?serializable=true`
/// skips the leader check, and `?exclude=NOSPACE` ignores that alarm.
final class HealthEndpoint implements HttpExchange.Handler {
  private final HealthProbes probes;
  private final Consumer<Boolean> outcomes;

  /// @param outcomes notified of whether each response was healthy
  HealthEndpoint(HealthProbes probes, Consumer<Boolean> outcomes) {
    this.probes = probes;
    this.outcomes = outcomes;
  }

  @Override
  public void handle(HttpExchange exchange) {
    RequestHead request = exchange.request();
    boolean serializable = request.parameters("serializable").contains("true");
    Optional<String> alarm =
        probes.alarms().stream()
            .filter(type -> !request.parameters("exclude").contains(type))
            .findFirst();
    if (alarm.isPresent()) {
      answer(exchange, Optional.of("ALARM " + alarm.get()));
    } else if (serializable) {
      probes.readLocally(problem -> answer(exchange, problem.map(HealthEndpoint::rangeError)));
    } else if (!probes.hasLeader()) {
      answer(exchange, Optional.of("RAFT NO LEADER"));
    } else {
      probes.readLinearizably(problem -> answer(exchange, problem.map(HealthEndpoint::rangeError)));
    }
  }

  private static String rangeError(String problem) {
    return "RANGE ERROR:" + problem;
  }

  private void answer(HttpExchange exchange, Optional<String> problem) {
    outcomes.accept(problem.isEmpty());
    exchange.send(
        problem
            .map(
                reason ->
                    HttpAnswer.text(
                        503,
                        "{\"health\":\"false\",\"reason\":\"%s\"}\n"
                            .formatted(reason.replace("\\", "\\\\").replace("\"", "\\\""))))
            .orElseGet(() -> plain("{\"health\":\"true\",\"reason\":\"\"}")));
  }

  private static HttpAnswer plain(String body) {
    HttpAnswer text = HttpAnswer.text(200, body);
    return new HttpAnswer(200, List.of(text.headers().getFirst()), text.body());
  }
}
