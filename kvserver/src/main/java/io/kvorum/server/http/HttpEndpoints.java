package io.kvorum.server.http;

import com.google.protobuf.ByteString;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.gateway.Gateway;
import io.kvorum.server.metrics.ServerMetrics;
import io.kvorum.server.net.HttpAnswer;
import io.kvorum.server.net.HttpAnswer.Header;
import io.kvorum.server.net.HttpExchange;
import io.kvorum.server.net.RequestHead;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Routes HTTP requests on a client port: `/health`, `/livez`, `/readyz`, `/version`, `/metrics`,
/// `/debug/vars`, and the JSON gateway (spec/operations.md §2).
public final class HttpEndpoints implements HttpExchange.Handler {
  private final MemberConfig.HttpAccess access;
  private final Map<String, HttpExchange.Handler> byPath;
  private final Optional<Gateway> gateway;

  /// Supplies the response bodies of the informational endpoints.
  ///
  /// @param versionJson the body of `/version`
  /// @param variablesJson the body of `/debug/vars`
  public record Facts(
      Supplier<String> versionJson, Supplier<String> variablesJson, Supplier<String> metricsText) {}

  /// Creates the endpoints for a client URL.
  ///
  /// @param gateway empty if the API is served only over gRPC
  /// @param renderers the executor that renders metrics; must not be an event loop
  public HttpEndpoints(
      MemberConfig.HttpAccess access,
      HealthProbes probes,
      ServerMetrics metrics,
      Facts facts,
      Optional<Gateway> gateway,
      Executor renderers) {
    this(access, new TreeMap<>(), gateway);
    for (CheckEndpoint checks :
        List.of(
            CheckEndpoint.livez(probes, metrics.checksOf("livez")),
            CheckEndpoint.readyz(probes, metrics.checksOf("readyz")))) {
      checks.paths().forEach(path -> byPath.put(path, checks));
    }
    byPath.put("/health", new HealthEndpoint(probes, metrics::healthAnswered));
    byPath.put("/metrics", new MetricsEndpoint(facts.metricsText(), renderers, metrics::scraped));
    byPath.put("/version", exchange -> exchange.send(json(facts.versionJson().get())));
    byPath.put("/debug/vars", exchange -> exchange.send(json(facts.variablesJson().get())));
  }

  private HttpEndpoints(
      MemberConfig.HttpAccess access,
      Map<String, HttpExchange.Handler> byPath,
      Optional<Gateway> gateway) {
    this.access = access;
    this.byPath = byPath;
    this.gateway = gateway;
  }

  /// Returns the endpoints for a metrics URL, which serves only metrics and health
  /// (spec/operations.md §2).
  public static HttpEndpoints ofMetricsUrl(HttpEndpoints clientUrl) {
    Map<String, HttpExchange.Handler> some = new TreeMap<>(clientUrl.byPath);
    some.keySet().removeAll(List.of("/version", "/debug/vars"));
    return new HttpEndpoints(clientUrl.access, some, Optional.empty());
  }

  @Override
  public void handle(HttpExchange exchange) {
    RequestHead request = exchange.request();
    List<Header> crossOrigin = crossOrigin(request);
    exchange.addHeaders(crossOrigin);
    HttpExchange.Handler endpoint = byPath.get(request.path());
    if (!exchange.isEncrypted() && !isAllowedHost(request)) {
      exchange.send(
          HttpAnswer.text(
              421, "the host of this request is not in the whitelist (--host-whitelist)\n"));
    } else if (request.method().equals("OPTIONS")) {
      exchange.send(new HttpAnswer(200, List.of(), ByteString.EMPTY));
    } else if (crossOrigin.isEmpty()
        && request.wantsWebSocket()
        && request.header("origin").isPresent()) { // browsers ignore CORS headers for WebSockets
      exchange.send(HttpAnswer.text(403, "this origin may not open WebSockets (--cors)\n"));
    } else if (gateway.isPresent() && Gateway.owns(request.path())) {
      gateway.get().handle(exchange);
    } else if (endpoint == null) {
      exchange.send(HttpAnswer.text(404, "404 page not found\n"));
    } else if (!request.method().equals("GET")) {
      exchange.addHeaders(List.of(new Header("allow", "GET")));
      exchange.send(HttpAnswer.text(405, "Method Not Allowed\n"));
    } else {
      endpoint.handle(exchange);
    }
  }

  private boolean isAllowedHost(RequestHead request) {
    if (access.hostWhitelist().contains("*")) {
      return true;
    }
    String host = request.header("host").orElse("");
    int port = host.lastIndexOf(':');
    return access.hostWhitelist().contains(port > 0 ? host.substring(0, port) : host);
  }

  private List<Header> crossOrigin(RequestHead request) {
    List<String> allowed = access.corsOrigins();
    String origin = request.header("origin").orElse("");
    if (!allowed.contains("*") && !allowed.contains(origin)) {
      return List.of();
    }
    return List.of(
        new Header("access-control-allow-methods", "POST, GET, OPTIONS, PUT, DELETE"),
        new Header("access-control-allow-origin", allowed.contains("*") ? "*" : origin),
        new Header("access-control-allow-headers", "accept, content-type, authorization"));
  }

  private static HttpAnswer json(String body) {
    return HttpAnswer.json(200, ByteString.copyFromUtf8(body));
  }
}
