package io.kvorum.server.http;

import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.transport.net.HttpExchange;
import io.kvorum.server.transport.net.RequestHead;
import io.kvorum.server.transport.net.SimpleHttpResponse;
import io.kvorum.server.transport.net.SimpleHttpResponse.Header;
import java.util.List;
import java.util.Optional;

/// Responds to health checks while the server is not serving clients. It is then never ready, but
/// it is live unless it has failed, because a restart would not help it (spec/operations.md §2.5).
///
/// @param member the attached member's handler for the path, if there is one
record StateEndpoint(ServerState state, Optional<HttpExchange.Handler> member)
    implements HttpExchange.Handler {
  @Override
  public void handle(HttpExchange exchange) {
    RequestHead request = exchange.request();
    boolean isHealth = request.path().equals("/health");
    boolean isLiveness =
        request.path().startsWith("/livez")
            || (isHealth && request.parameters("serializable").contains("true"));
    boolean isReadiness = !isLiveness && (isHealth || request.path().startsWith("/readyz"));
    boolean isLive = !(state instanceof ServerState.Failed);
    String reason = "the member is " + state.description();
    exchange.addHeaders(List.of(new Header("x-kvorum-state", state.name())));
    if (member.isPresent() && !isReadiness && isLive && !isRecovering()) {
      member.get().handle(exchange);
    } else if (isHealth) {
      boolean isLeaderless = state instanceof ServerState.WaitingForQuorum;
      exchange.send(
          HealthEndpoint.response(
              isLiveness && isLive
                  ? Optional.empty()
                  : Optional.of(isLeaderless ? "RAFT NO LEADER" : reason)));
    } else if (isLiveness && isLive) {
      String details =
          request.query().containsKey("verbose") ? "[+]state ok: " + reason + "\n" : "";
      exchange.send(SimpleHttpResponse.text(200, details + "ok\n"));
    } else {
      exchange.send(SimpleHttpResponse.text(503, "[-]state failed: " + reason + "\n"));
    }
  }

  /// The failed member is about to be detached, and its store must not be read.
  private boolean isRecovering() {
    return state instanceof ServerState.Repairing || state instanceof ServerState.Replacing;
  }
}
