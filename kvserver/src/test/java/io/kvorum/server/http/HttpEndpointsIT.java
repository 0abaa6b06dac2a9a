package io.kvorum.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.health.metrics.ServerMetrics;
import io.kvorum.server.health.metrics.TestObservability;
import io.kvorum.server.http.gateway.Gateway;
import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.transport.grpc.ClientPort;
import io.kvorum.server.transport.net.HttpExchange;
import io.kvorum.server.transport.net.ListenerSpec;
import io.kvorum.server.transport.net.NettyEventLoops;
import io.kvorum.server.transport.net.PortLimits;
import java.io.ByteArrayInputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the HTTP endpoints on a real port (spec/operations.md §2).
class HttpEndpointsIT {
  private static final Executor ASYNC_EXECUTOR = task -> Thread.ofVirtual().start(task);

  /// Health probes with settable results.
  private static final class FakeHealthProbes implements HealthProbes {
    private List<String> alarms = List.of();
    private boolean hasLeader = true;
    private boolean isLearner;
    private Optional<String> serializableReadError = Optional.empty();
    private Optional<String> linearizableReadError = Optional.empty();
    private Optional<String> diskStallError = Optional.empty();

    @Override
    public List<String> alarms() {
      return alarms;
    }

    @Override
    public boolean hasLeader() {
      return hasLeader;
    }

    @Override
    public boolean isLearner() {
      return isLearner;
    }

    @Override
    public Optional<String> checkDiskReadiness() {
      return diskStallError;
    }

    @Override
    public Optional<String> checkDiskLiveness() {
      return diskStallError;
    }

    @Override
    public void checkSerializableRead(Consumer<Optional<String>> outcome) {
      outcome.accept(serializableReadError);
    }

    @Override
    public void checkLinearizableRead(Consumer<Optional<String>> outcome) {
      ASYNC_EXECUTOR.execute(() -> outcome.accept(linearizableReadError));
    }
  }

  private final FakeHealthProbes probes = new FakeHealthProbes();
  private final ServerMetrics metrics =
      new ServerMetrics(
          TestObservability.BASIC,
          ServerState.Serving::new,
          new AutomaticActions(System::nanoTime),
          System::nanoTime);
  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private NettyEventLoops loops;
  private ClientPort port;

  @BeforeEach
  void open() throws Exception {
    loops = NettyEventLoops.start(1);
    listen(List.of("*"), List.of("*"));
  }

  private void listen(List<String> origins, List<String> hosts) throws Exception {
    HttpEndpoints endpoints =
        new HttpEndpoints(
            new HttpEndpoints.HttpAccess(origins, hosts, List.of(), true),
            ServerState.Serving::new,
            metrics,
            List.of(),
            ASYNC_EXECUTOR);
    endpoints.attach(
        probes,
        metrics,
        Map.of("/version", () -> "{\"v\":1}", "/debug/vars", () -> "{\"d\":2}"),
        new Gateway(ListenerSpec.GrpcServices.none(), () -> false));
    PortLimits limits =
        new PortLimits(
            100,
            64L << 20,
            64L << 20,
            100,
            1 << 20,
            new PortLimits.KeepAlive(Duration.ofSeconds(5), Duration.ZERO, Duration.ZERO),
            false,
            Duration.ofSeconds(10),
            Duration.ofMillis(200));
    port =
        ClientPort.open(
            limits,
            loops,
            Optional.empty(),
            List.of(listenerSpec(endpoints), listenerSpec(endpoints.forMetricsUrl())),
            _ -> {});
  }

  private static ListenerSpec listenerSpec(HttpExchange.Handler handler) {
    ListenUrl url = new ListenUrl(ListenUrl.Scheme.HTTP, "127.0.0.1", 0, "http://127.0.0.1:0");
    return new ListenerSpec(url, ListenerSpec.GrpcServices.none(), handler);
  }

  @AfterEach
  void close() {
    client.close();
    port.close();
    loops.close();
  }

  private HttpResponse<String> send(String method, String target, String... headers)
      throws Exception {
    return send(0, method, target, headers);
  }

  private HttpResponse<String> send(int listener, String method, String target, String... headers)
      throws Exception {
    InetSocketAddress address = (InetSocketAddress) port.addresses().get(listener);
    URI uri = URI.create("http://127.0.0.1:" + address.getPort() + target);
    HttpRequest.Builder request =
        HttpRequest.newBuilder(uri).method(method, HttpRequest.BodyPublishers.noBody());
    if (headers.length > 0) {
      request.headers(headers);
    }
    return client.send(
        request.build(), HttpResponse.BodyHandlers.ofString(StandardCharsets.ISO_8859_1));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '#',
      value = {
        "/health|200|{\"health\":\"true\",\"reason\":\"\"}",
        "/livez|200|ok\\n",
        "/livez?verbose|200|[+]serializable_read ok\\n[+]disk ok\\nok\\n",
        "/readyz|200|ok\\n",
        "/readyz?verbose=0|200|[+]data_corruption ok\\n[+]serializable_read ok\\n"
            + "[+]linearizable_read ok\\n[+]non_learner ok\\n[+]disk ok\\nok\\n",
        "/readyz/linearizable_read?verbose|200|[+]linearizable_read ok\\nok\\n",
        "/readyz/unheard_of|404|404 page not found\\n",
        "/version|200|{\"v\":1}",
        "/debug/vars|200|{\"d\":2}",
        "/nowhere|404|404 page not found\\n",
      })
  void healthyMember_queried_responds(String target, int status, String body) throws Exception {
    HttpResponse<String> response = send("GET", target);

    assertThat(response.statusCode()).isEqualTo(status);
    assertThat(response.body()).isEqualTo(body.replace("\\n", "\n"));
    assertThat(response.headers().firstValue("access-control-allow-origin")).contains("*");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "NOSPACE|/health|503|ALARM NOSPACE",
        "CORRUPT|/health|503|ALARM CORRUPT",
        "NOSPACE|/health?exclude=NOSPACE|200|true",
        "NOSPACE|/readyz|200|ok",
        "CORRUPT|/livez|200|ok",
        "CORRUPT|/readyz|503|[-]data_corruption failed: alarm activated: CORRUPT",
        "CORRUPT|/readyz?exclude=data_corruption|200|ok",
      })
  void activeAlarm_queried_failsAffectedChecks(
      String alarm, String target, int status, String expectedSubstring) throws Exception {
    probes.alarms = List.of(alarm);

    HttpResponse<String> response = send("GET", target);

    assertThat(response.statusCode()).isEqualTo(status);
    assertThat(response.body()).contains(expectedSubstring);
  }

  @Test
  void prolongedDiskStall_livez_fails() throws Exception {
    probes.diskStallError = Optional.of("stalled");

    HttpResponse<String> response = send("GET", "/livez");

    assertThat(response.statusCode()).isEqualTo(503);
    assertThat(response.body()).contains("[-]disk failed: stalled");
  }

  @Test
  void noLeader_health_failsUnlessSerializable() throws Exception {
    probes.hasLeader = false;

    HttpResponse<String> rejected = send("GET", "/health");

    assertThat(rejected.statusCode()).isEqualTo(503);
    assertThat(rejected.body()).isEqualTo("{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}\n");
    assertThat(rejected.headers().firstValue("content-type").orElseThrow())
        .startsWith("text/plain");
    assertThat(send("GET", "/health?serializable=true").statusCode()).isEqualTo(200);
  }

  @Test
  void failingReadChecks_requested_areListedWithOtherChecks() throws Exception {
    probes.linearizableReadError = Optional.of("etcdserver: request timed out");
    probes.isLearner = true;

    assertThat(send("GET", "/readyz").body())
        .isEqualTo(
            "[+]data_corruption ok\n[+]serializable_read ok\n[-]linearizable_read failed:"
                + " etcdserver: request timed out\n[-]non_learner failed: not supported for"
                + " learner\n[+]disk ok\n\n");
    assertThat(send("GET", "/health").body()).contains("RANGE ERROR:etcdserver: request timed out");
  }

  @ParameterizedTest
  @CsvSource({
    "POST, /health",
    "HEAD, /health",
    "PUT, /version",
    "DELETE, /livez",
    "POST, /readyz/non_learner"
  })
  void wrongMethod_requested_isRejectedWithAllowHeader(String method, String target)
      throws Exception {
    HttpResponse<String> response = send(method, target);

    assertThat(response.statusCode()).isEqualTo(405);
    assertThat(response.headers().firstValue("allow")).contains("GET");
    assertThat(response.body()).isEqualTo(method.equals("HEAD") ? "" : "Method Not Allowed\n");
  }

  @Test
  void options_anyPath_returnsEmptyResponse() throws Exception {
    HttpResponse<String> response = send("OPTIONS", "/v3/kv/range");

    assertThat(response.statusCode()).isEqualTo(200);
    assertThat(response.body()).isEmpty();
    assertThat(response.headers().firstValue("access-control-allow-methods"))
        .contains("POST, GET, OPTIONS, PUT, DELETE");
  }

  @Test
  void restrictedAccess_foreignHostOrOrigin_isRejected() throws Exception {
    port.close();
    listen(List.of("http://ok"), List.of("127.0.0.1"));

    assertThat(send("GET", "/health", "Origin", "http://evil").statusCode()).isEqualTo(403);
    assertThat(
            send("GET", "/health", "Origin", "http://ok")
                .headers()
                .firstValue("access-control-allow-origin"))
        .contains("http://ok");
    assertThat(openWebSocket("http://evil")).startsWith("HTTP/1.1 403 ");
    assertThat(openWebSocket("http://ok")).startsWith("HTTP/1.1 404 "); // there is no service

    port.close();
    listen(List.of("*"), List.of("example.com"));
    assertThat(send("GET", "/health").statusCode()).isEqualTo(421);
  }

  /// Browsers let a page open a WebSocket to any server and leave the origin check to the server.
  private String openWebSocket(String origin) throws Exception {
    InetSocketAddress address = (InetSocketAddress) port.addresses().getFirst();
    try (Socket socket = new Socket(address.getAddress(), address.getPort())) {
      socket
          .getOutputStream()
          .write(
              ("GET /v3/watch HTTP/1.1\r\nHost: 127.0.0.1\r\nUpgrade: websocket\r\nOrigin: "
                      + origin
                      + "\r\n\r\nGET /a HTTP/1.0\r\n\r\n")
                  .getBytes(StandardCharsets.ISO_8859_1));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
    }
  }

  @Test
  void metrics_scraped_haveTheNamesThatDashboardsUse() throws Exception {
    metrics.calls().forMethod("unary", "etcdserverpb.KV", "Range").recordHandled("OK", 17);
    send("GET", "/health");

    HttpResponse<String> response = send("GET", "/metrics");

    assertThat(response.headers().firstValue("content-type"))
        .contains("text/plain; version=0.0.4; charset=utf-8");
    assertThat(response.body())
        .contains(
            "# TYPE grpc_server_handled_total counter\n",
            "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Range\","
                + "grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 1\n",
            "grpc_server_handled_total{grpc_code=\"DataLoss\",grpc_method=\"Range\","
                + "grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 0\n",
            "etcd_server_health_success 1\n");
  }

  @Test
  void metrics_scrapedWithGzip_areCompressed() throws Exception {
    HttpResponse<String> response = send("GET", "/metrics", "Accept-Encoding", "gzip");

    assertThat(response.headers().firstValue("content-encoding")).contains("gzip");
    byte[] body = response.body().getBytes(StandardCharsets.ISO_8859_1);
    try (GZIPInputStream plain = new GZIPInputStream(new ByteArrayInputStream(body))) {
      assertThat(new String(plain.readAllBytes(), StandardCharsets.UTF_8))
          .contains("etcd_server_leader_changes_seen_total 0\n");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "/metrics, 200",
    "/health, 200",
    "/readyz, 200",
    "/version, 404",
    "/debug/vars, 404",
    "/v3/watch, 404"
  })
  void metricsUrl_requested_servesOnlyMetricsAndHealth(String target, int status) throws Exception {
    assertThat(send(1, "GET", target).statusCode()).isEqualTo(status);
  }
}
