package io.kvorum.server.http;

import io.kvorum.server.transport.net.HttpExchange;
import io.kvorum.server.transport.net.RequestHead;
import io.kvorum.server.transport.net.SimpleHttpResponse;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Serves `/health`, a single status for load balancers and legacy probes (spec/operations.md
/// §2.1). Checks for alarms, then for a leader, and then performs a read. `?serializable=true`
/// skips the leader check, and `?exclude=NOSPACE` ignores that alarm.
final class HealthEndpoint implements HttpExchange.Handler {
  private final HealthProbes probes;
  private final Consumer<Boolean> resultListener;

  /// @param resultListener notified of whether each response was healthy
  HealthEndpoint(HealthProbes probes, Consumer<Boolean> resultListener) {
    this.probes = probes;
    this.resultListener = resultListener;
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
      respond(exchange, Optional.of("ALARM " + alarm.get()));
    } else if (serializable) {
      probes.checkSerializableRead(
          error -> respond(exchange, error.map(HealthEndpoint::rangeError)));
    } else if (!probes.hasLeader()) {
      respond(exchange, Optional.of("RAFT NO LEADER"));
    } else {
      probes.checkLinearizableRead(
          error -> respond(exchange, error.map(HealthEndpoint::rangeError)));
    }
  }

  private static String rangeError(String error) {
    return "RANGE ERROR:" + error;
  }

  private void respond(HttpExchange exchange, Optional<String> error) {
    resultListener.accept(error.isEmpty());
    exchange.send(response(error));
  }

  static SimpleHttpResponse response(Optional<String> error) {
    return error
        .map(reason ->
            SimpleHttpResponse.text(
                503,
                "{\"health\":\"false\",\"reason\":\"%s\"}\n"
                    .formatted(reason.replace("\\", "\\\\").replace("\"", "\\\""))))
        .orElseGet(() -> healthyResponse("{\"health\":\"true\",\"reason\":\"\"}"));
  }

  private static SimpleHttpResponse healthyResponse(String body) {
    SimpleHttpResponse text = SimpleHttpResponse.text(200, body);
    return new SimpleHttpResponse(200, List.of(text.headers().getFirst()), text.body());
  }
}
