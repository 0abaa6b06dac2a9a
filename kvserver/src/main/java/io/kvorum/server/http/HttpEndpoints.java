package io.kvorum.server.http;

import static io.kvorum.server.config.GeneralSettings.ENABLE_GRPC_GATEWAY;
import static io.kvorum.server.config.SecuritySettings.CORS;
import static io.kvorum.server.config.SecuritySettings.HOST_WHITELIST;

import com.google.protobuf.ByteString;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.health.metrics.ServerMetrics;
import io.kvorum.server.http.gateway.Gateway;
import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.pipeline.ReadinessInterceptor;
import io.kvorum.server.transport.net.HttpExchange;
import io.kvorum.server.transport.net.RequestHead;
import io.kvorum.server.transport.net.SimpleHttpResponse;
import io.kvorum.server.transport.net.SimpleHttpResponse.Header;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/// Routes HTTP requests on a client port: `/health`, `/livez`, `/readyz`, `/version`, `/metrics`,
/// `/debug/vars`, the JSON gateway, and any [StaticSite] (spec/operations.md §2). They respond in
/// every [ServerState], whether or not a member is attached. Thread-safe.
public final class HttpEndpoints implements HttpExchange.Handler {
  private static final SimpleHttpResponse HOST_NOT_WHITELISTED =
      SimpleHttpResponse.text(421, "request host is not whitelisted (--host-whitelist)\n");
  private static final SimpleHttpResponse CROSS_ORIGIN =
      SimpleHttpResponse.text(403, "request origin is not allowed (--cors)\n");
  private static final SimpleHttpResponse UNKNOWN_HOST =
      SimpleHttpResponse.text(
          403, "request host is not advertised or whitelisted (--host-whitelist or --cors)\n");

  private static final Pattern MONITORING_PATH =
      Pattern.compile("/metrics|/health|/(livez|readyz)(/.*)?");

  private final OriginPolicy policy;
  private final Supplier<ServerState> state;
  private final HttpExchange.Handler metrics;
  private final boolean isGatewayEnabled;
  private final List<StaticSite> sites;
  private volatile Optional<Routes> routes = Optional.empty();

  /// The origins and host names allowed on the HTTP endpoints; `*` allows all.
  ///
  /// @param advertisedHosts the hosts of the advertised client URLs
  /// @param isGatewayEnabled whether the JSON gateway is enabled
  public record HttpAccess(
      List<String> corsOrigins,
      List<String> hostWhitelist,
      List<String> advertisedHosts,
      boolean isGatewayEnabled) {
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
          config.get(ENABLE_GRPC_GATEWAY));
    }
  }

  /// The endpoints that belong to the attached member.
  private record Routes(Map<String, HttpExchange.Handler> byPath, Optional<Gateway> gateway) {}

  /// Creates the endpoints for a client URL, with no member attached.
  ///
  /// @param executor renders metrics; must not be an event loop
  public HttpEndpoints(
      HttpAccess access,
      Supplier<ServerState> state,
      ServerMetrics metrics,
      List<StaticSite> sites,
      Executor executor) {
    this(
        access,
        state,
        new MetricsEndpoint(metrics::scrape, executor, metrics::recordScrape),
        sites);
  }

  private HttpEndpoints(
      HttpAccess access,
      Supplier<ServerState> state,
      HttpExchange.Handler metrics,
      List<StaticSite> sites) {
    this.policy = new OriginPolicy(access);
    this.state = state;
    this.metrics = metrics;
    this.isGatewayEnabled = access.isGatewayEnabled();
    this.sites = List.copyOf(sites);
  }

  /// Returns endpoints without a member: only a site and a gateway, under the default origin
  /// policy.
  public static HttpEndpoints forProxy(StaticSite site, Gateway gateway) {
    var access = new HttpAccess(List.of(), List.of(), List.of(), true);
    var endpoints =
        new HttpEndpoints(access, ServerState.Serving::new, HttpEndpoints::notFound, List.of(site));
    endpoints.routes = Optional.of(new Routes(Map.of(), Optional.of(gateway)));
    return endpoints;
  }

  /// Starts serving a member's health checks, its API, and the JSON bodies of `documents`, by path.
  public void attach(
      HealthProbes probes,
      ServerMetrics recorder,
      Map<String, Supplier<String>> documents,
      Gateway gateway) {
    Map<String, HttpExchange.Handler> byPath = new TreeMap<>();
    for (HealthCheckEndpoint checks :
        List.of(
            HealthCheckEndpoint.livez(probes, recorder.member().checkListener("livez")),
            HealthCheckEndpoint.readyz(probes, recorder.member().checkListener("readyz")))) {
      checks.paths().forEach(path -> byPath.put(path, checks));
    }
    byPath.put("/health", new HealthEndpoint(probes, recorder::recordHealthResult));
    documents.forEach(
        (path, body) -> byPath.put(path, exchange -> exchange.send(json(body.get()))));
    routes =
        Optional.of(new Routes(byPath, Optional.of(gateway).filter(unused -> isGatewayEnabled)));
  }

  public void detach() {
    routes = Optional.empty();
  }

  /// Returns the endpoints for a metrics URL, which serves only metrics and health
  /// (spec/operations.md §2).
  public HttpExchange.Handler forMetricsUrl() {
    return exchange -> handle(exchange, /* isClientUrl= */ false);
  }

  @Override
  public void handle(HttpExchange exchange) {
    handle(exchange, /* isClientUrl= */ true);
  }

  private void handle(HttpExchange exchange, boolean isClientUrl) {
    RequestHead request = exchange.request();
    exchange.addHeaders(policy.corsHeaders(request));
    boolean isProbe = !isClientUrl && OriginPolicy.isDirect(request);
    switch (isProbe
        ? OriginPolicy.Verdict.ALLOWED
        : policy.check(request, exchange.isEncrypted())) {
      case ALLOWED -> route(exchange, isClientUrl);
      case HOST_NOT_WHITELISTED -> exchange.send(HOST_NOT_WHITELISTED);
      case CROSS_ORIGIN -> exchange.send(CROSS_ORIGIN);
      case UNKNOWN_HOST -> {
        // A site's files are public. Once a page has loaded, it can show why its calls are denied.
        if (site(request.path()).isPresent()) {
          route(exchange, isClientUrl);
        } else {
          exchange.send(UNKNOWN_HOST);
        }
      }
    }
  }

  private void route(HttpExchange exchange, boolean isClientUrl) {
    RequestHead request = exchange.request();
    String path = request.path();
    ServerState current = state.get();
    Optional<Routes> member = routes;
    Optional<String> location =
        isClientUrl && isGatewayEnabled
            ? Gateway.redirect(request.target())
            : request.target().redirect();
    if (request.method().equals("OPTIONS")
        && (isClientUrl || path.equals("*") || request.header("origin").isPresent())) {
      exchange.send(new SimpleHttpResponse(200, List.of(), ByteString.EMPTY));
    } else if (location.isPresent()) {
      exchange.send(
          new SimpleHttpResponse(
              307, List.of(new Header("location", location.get())), ByteString.EMPTY));
    } else if (!isClientUrl && !MONITORING_PATH.matcher(path).matches()) {
      notFound(exchange);
    } else if (path.equals("/metrics")) {
      metrics.handle(exchange);
    } else if (isGatewayEnabled && Gateway.handles(path)) {
      member
          .flatMap(Routes::gateway)
          .ifPresentOrElse(
              gateway -> gateway.handle(exchange),
              () -> Gateway.reject(exchange, ReadinessInterceptor.statusOf(current)));
    } else if (site(path).isPresent()) {
      site(path).orElseThrow().handle(exchange);
    } else {
      endpoint(path, current, member)
          .ifPresentOrElse(endpoint -> get(endpoint, exchange), () -> notFound(exchange));
    }
  }

  private Optional<StaticSite> site(String path) {
    return sites.stream().filter(site -> site.handles(path)).findFirst();
  }

  private Optional<HttpExchange.Handler> endpoint(
      String path, ServerState current, Optional<Routes> member) {
    Optional<HttpExchange.Handler> own = member.map(attached -> attached.byPath().get(path));
    return current instanceof ServerState.Serving || (member.isPresent() && own.isEmpty())
        ? own
        : Optional.of(new StateEndpoint(current, own));
  }

  private static void get(HttpExchange.Handler endpoint, HttpExchange exchange) {
    if (exchange.request().method().equals("GET")) {
      endpoint.handle(exchange);
    } else {
      exchange.addHeaders(List.of(new Header("allow", "GET")));
      exchange.send(SimpleHttpResponse.METHOD_NOT_ALLOWED);
    }
  }

  private static void notFound(HttpExchange exchange) {
    exchange.send(SimpleHttpResponse.NOT_FOUND);
  }

  private static SimpleHttpResponse json(String body) {
    return SimpleHttpResponse.json(200, ByteString.copyFromUtf8(body));
  }
}
