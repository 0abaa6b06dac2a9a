package io.kvorum.server.http;

import static io.kvorum.server.config.Settings.CONSOLE;
import static io.kvorum.server.config.Settings.CORS;
import static io.kvorum.server.config.Settings.ENABLE_GRPC_GATEWAY;
import static io.kvorum.server.config.Settings.HOST_WHITELIST;

import com.google.protobuf.ByteString;
import io.kvorum.replica.membership.ListenUrl;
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
/// `/debug/vars`, the JSON gateway, and the web console (spec/operations.md §2).
public final class HttpEndpoints implements HttpExchange.Handler {
  private static final SimpleHttpResponse HOST_NOT_WHITELISTED =
      SimpleHttpResponse.text(421, "request host is not whitelisted (--host-whitelist)\n");
  private static final SimpleHttpResponse CROSS_ORIGIN =
      SimpleHttpResponse.text(403, "request origin is not allowed (--cors)\n");
  private static final SimpleHttpResponse UNKNOWN_HOST =
      SimpleHttpResponse.text(
          403, "request host is not advertised or whitelisted (--host-whitelist or --cors)\n");

  private final OriginPolicy policy;
  private final Map<String, HttpExchange.Handler> handlersByPath;
  private final Optional<Gateway> gateway;
  private final Optional<ConsoleEndpoint> console;

  /// The origins and host names allowed on the HTTP endpoints; `*` allows all.
  ///
  /// @param advertisedHosts the hosts of the advertised client URLs
  /// @param isGatewayEnabled whether the JSON gateway is enabled
  /// @param isConsoleEnabled whether the web console is served; requires the gateway
  public record HttpAccess(
      List<String> corsOrigins,
      List<String> hostWhitelist,
      List<String> advertisedHosts,
      boolean isGatewayEnabled,
      boolean isConsoleEnabled) {
    public HttpAccess {
      corsOrigins = List.copyOf(corsOrigins);
      hostWhitelist = List.copyOf(hostWhitelist);
      advertisedHosts = List.copyOf(advertisedHosts);
    }

    public static HttpAccess of(MemberConfig config) {
      return new HttpAccess(
          config.get(CORS),
          config.get(HOST_WHITELIST),
          config.identity().advertisedUrls().clientUrls().stream().map(ListenUrl::host).toList(),
          config.get(ENABLE_GRPC_GATEWAY),
          config.get(ENABLE_GRPC_GATEWAY) && config.get(CONSOLE));
    }
  }

  /// Supplies the response bodies of the informational endpoints.
  ///
  /// @param versionJson the body of `/version`
  /// @param debugVarsJson the body of `/debug/vars`
  public record BodySuppliers(
      Supplier<String> versionJson, Supplier<String> debugVarsJson, Supplier<String> metricsText) {}

  /// Creates the endpoints for a client URL.
  ///
  /// @param gateway empty if the API is served only over gRPC
  /// @param executor the executor that renders metrics and reads the console's files; must not be
  ///   an event loop
  public HttpEndpoints(
      HttpAccess access,
      HealthProbes probes,
      ServerMetrics metrics,
      BodySuppliers bodies,
      Optional<Gateway> gateway,
      Executor executor) {
    this(new OriginPolicy(access), new TreeMap<>(), gateway, console(access, executor));
    for (HealthCheckEndpoint checks :
        List.of(
            HealthCheckEndpoint.livez(probes, metrics.checkListener("livez")),
            HealthCheckEndpoint.readyz(probes, metrics.checkListener("readyz")))) {
      checks.paths().forEach(path -> handlersByPath.put(path, checks));
    }
    handlersByPath.put("/health", new HealthEndpoint(probes, metrics::recordHealthResult));
    handlersByPath.put(
        "/metrics", new MetricsEndpoint(bodies.metricsText(), executor, metrics::recordScrape));
    handlersByPath.put("/version", exchange -> exchange.send(json(bodies.versionJson().get())));
    handlersByPath.put(
        "/debug/vars", exchange -> exchange.send(json(bodies.debugVarsJson().get())));
  }

  private HttpEndpoints(
      OriginPolicy policy,
      Map<String, HttpExchange.Handler> handlersByPath,
      Optional<Gateway> gateway,
      Optional<ConsoleEndpoint> console) {
    this.policy = policy;
    this.handlersByPath = handlersByPath;
    this.gateway = gateway;
    this.console = console;
  }

  /// Returns the endpoints for a metrics URL, which serves only metrics and health
  /// (spec/operations.md §2).
  public static HttpEndpoints forMetricsUrl(HttpEndpoints clientEndpoints) {
    Map<String, HttpExchange.Handler> handlers = new TreeMap<>(clientEndpoints.handlersByPath);
    handlers.keySet().removeAll(List.of("/version", "/debug/vars"));
    return new HttpEndpoints(clientEndpoints.policy, handlers, Optional.empty(), Optional.empty());
  }

  /// Returns the endpoints of `kvorum console`: the web console and a gateway, under the default
  /// origin policy.
  ///
  /// @param executor the executor that reads the console's files; must not be an event loop
  public static HttpEndpoints forConsole(Gateway gateway, Executor executor) {
    var access = new HttpAccess(List.of(), List.of(), List.of(), true, true);
    return new HttpEndpoints(
        new OriginPolicy(access), Map.of(), Optional.of(gateway), console(access, executor));
  }

  private static Optional<ConsoleEndpoint> console(HttpAccess access, Executor executor) {
    return access.isConsoleEnabled()
        ? Optional.of(
            new ConsoleEndpoint(new ConsoleFiles(HttpEndpoints.class.getClassLoader()), executor))
        : Optional.empty();
  }

  @Override
  public void handle(HttpExchange exchange) {
    RequestHead request = exchange.request();
    exchange.addHeaders(policy.corsHeaders(request));
    switch (policy.check(request, exchange.isEncrypted())) {
      case ALLOWED -> route(exchange);
      case HOST_NOT_WHITELISTED -> exchange.send(HOST_NOT_WHITELISTED);
      case CROSS_ORIGIN -> exchange.send(CROSS_ORIGIN);
      case UNKNOWN_HOST -> {
        // The console's files are public. Once it has loaded, it shows why its calls are denied.
        if (ConsoleEndpoint.handles(request.path())) {
          route(exchange);
        } else {
          exchange.send(UNKNOWN_HOST);
        }
      }
    }
  }

  private void route(HttpExchange exchange) {
    RequestHead request = exchange.request();
    HttpExchange.Handler endpoint = handlersByPath.get(request.path());
    if (request.method().equals("OPTIONS")) {
      exchange.send(new SimpleHttpResponse(200, List.of(), ByteString.EMPTY));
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

  private static SimpleHttpResponse json(String body) {
    return SimpleHttpResponse.json(200, ByteString.copyFromUtf8(body));
  }
}
