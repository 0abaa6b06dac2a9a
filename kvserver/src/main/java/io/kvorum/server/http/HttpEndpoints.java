package io.kvorum.server.http;

import com.google.protobuf.ByteString;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.gateway.Gateway;
import io.kvorum.server.metrics.ServerMetrics;
import io.kvorum.server.net.HttpExchange;
import io.kvorum.server.net.RequestHead;
import io.kvorum.server.net.SimpleHttpResponse;
import io.kvorum.server.net.SimpleHttpResponse.Header;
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
  private final Map<String, HttpExchange.Handler> handlersByPath;
  private final Optional<Gateway> gateway;
  private final Optional<ConsoleEndpoint> console;

  /// Supplies the response bodies of the informational endpoints.
  ///
  /// @param versionJson the body of `/version`
  /// @param debugVarsJson the body of `/debug/vars`
  public record BodySuppliers(
      Supplier<String> versionJson, Supplier<String> debugVarsJson, Supplier<String> metricsText) {}

  /// Creates the endpoints for a client URL.
  ///
  /// @param gateway empty if the API is served only over gRPC
  /// @param renderExecutor the executor that renders metrics; must not be an event loop
  public HttpEndpoints(
      MemberConfig.HttpAccess access,
      HealthProbes probes,
      ServerMetrics metrics,
      BodySuppliers bodies,
      Optional<Gateway> gateway,
      Executor renderExecutor) {
    this(
        access,
        new TreeMap<>(),
        gateway,
        access.isConsoleEnabled()
            ? Optional.of(
                new ConsoleEndpoint(
                    new ConsoleFiles(HttpEndpoints.class.getClassLoader()), renderExecutor))
            : Optional.empty());
    for (HealthCheckEndpoint checks :
        List.of(
            HealthCheckEndpoint.livez(probes, metrics.checkListener("livez")),
            HealthCheckEndpoint.readyz(probes, metrics.checkListener("readyz")))) {
      checks.paths().forEach(path -> handlersByPath.put(path, checks));
    }
    handlersByPath.put("/health", new HealthEndpoint(probes, metrics::recordHealthResult));
    handlersByPath.put(
        "/metrics",
        new MetricsEndpoint(bodies.metricsText(), renderExecutor, metrics::recordScrape));
    handlersByPath.put("/version", exchange -> exchange.send(json(bodies.versionJson().get())));
    handlersByPath.put(
        "/debug/vars", exchange -> exchange.send(json(bodies.debugVarsJson().get())));
  }

  private HttpEndpoints(
      MemberConfig.HttpAccess access,
      Map<String, HttpExchange.Handler> handlersByPath,
      Optional<Gateway> gateway,
      Optional<ConsoleEndpoint> console) {
    this.access = access;
    this.handlersByPath = handlersByPath;
    this.gateway = gateway;
    this.console = console;
  }

  /// Returns the endpoints for a metrics URL, which serves only metrics and health
  /// (spec/operations.md §2).
  public static HttpEndpoints forMetricsUrl(HttpEndpoints clientEndpoints) {
    Map<String, HttpExchange.Handler> handlers = new TreeMap<>(clientEndpoints.handlersByPath);
    handlers.keySet().removeAll(List.of("/version", "/debug/vars"));
    return new HttpEndpoints(clientEndpoints.access, handlers, Optional.empty(), Optional.empty());
  }

  @Override
  public void handle(HttpExchange exchange) {
    RequestHead request = exchange.request();
    List<Header> corsHeaders = corsHeaders(request);
    exchange.addHeaders(corsHeaders);
    HttpExchange.Handler endpoint = handlersByPath.get(request.path());
    if (!exchange.isEncrypted() && !isAllowedHost(request)) {
      exchange.send(
          SimpleHttpResponse.text(421, "request host is not whitelisted (--host-whitelist)\n"));
    } else if (request.method().equals("OPTIONS")) {
      exchange.send(new SimpleHttpResponse(200, List.of(), ByteString.EMPTY));
    } else if (corsHeaders.isEmpty()
        && request.isWebSocketUpgrade()
        && request.header("origin").isPresent()) { // browsers ignore CORS headers for WebSockets
      exchange.send(
          SimpleHttpResponse.text(403, "origin is not allowed to open a WebSocket (--cors)\n"));
    } else if (gateway.isPresent() && Gateway.handles(request.path())) {
      gateway.get().handle(exchange);
    } else if (console.isPresent() && ConsoleEndpoint.handles(request.path())) {
      console.get().handle(exchange);
    } else if (endpoint == null) {
      exchange.send(SimpleHttpResponse.NOT_FOUND);
    } else if (!request.method().equals("GET")) {
      exchange.addHeaders(List.of(new Header("allow", "GET")));
      exchange.send(SimpleHttpResponse.METHOD_NOT_ALLOWED);
    } else {
      endpoint.handle(exchange);
    }
  }

  private boolean isAllowedHost(RequestHead request) {
    if (access.hostWhitelist().contains("*")) {
      return true;
    }
    String host = request.header("host").orElse("");
    int colonIndex = host.lastIndexOf(':');
    return access.hostWhitelist().contains(colonIndex > 0 ? host.substring(0, colonIndex) : host);
  }

  private List<Header> corsHeaders(RequestHead request) {
    List<String> allowedOrigins = access.corsOrigins();
    String origin = request.header("origin").orElse("");
    if (!allowedOrigins.contains("*") && !allowedOrigins.contains(origin)) {
      return List.of();
    }
    return List.of(
        new Header("access-control-allow-methods", "POST, GET, OPTIONS, PUT, DELETE"),
        new Header("access-control-allow-origin", allowedOrigins.contains("*") ? "*" : origin),
        new Header("access-control-allow-headers", "accept, content-type, authorization"));
  }

  private static SimpleHttpResponse json(String body) {
    return SimpleHttpResponse.json(200, ByteString.copyFromUtf8(body));
  }
}
