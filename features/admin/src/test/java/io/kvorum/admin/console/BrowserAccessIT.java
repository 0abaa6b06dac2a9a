package io.kvorum.admin.console;

import static io.kvorum.common.PortReservations.loopbackPort;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.admin.AdminFeature;
import io.kvorum.client.core.RpcClient;
import io.kvorum.server.EmbeddedMember;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.TlsFlags;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.feature.Feature;
import io.kvorum.server.transport.tls.TestCa;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Sends a member the requests that a browser sends for the console and for foreign pages
/// (spec/operations.md §2).
class BrowserAccessIT {
  private static final List<Feature> FEATURES = List.of(new AdminFeature());
  private static final String PUT = "{\"key\":\"aw==\"}";
  private static final String LIBRARY = "/ui/vendor/uplot.js";

  @TempDir private static Path directory;
  private static KvorumServer server;
  private static RpcClient client;
  private static HttpClient http2;
  private static int port;
  private static int metricsPort;

  @BeforeAll
  static void start() throws Exception {
    TestCa ca = new TestCa(directory.resolve("certificates"));
    TlsConfig.KeyPair keys = ca.issue("member", "127.0.0.1");
    EmbeddedMember member = EmbeddedMember.in(directory, "n1");
    port = member.clientPort();
    metricsPort = loopbackPort();
    server =
        member
            .builder(List.of(member))
            .features(FEATURES)
            .set(
                "listen-client-urls",
                url("http", port, "") + "," + url("https", port, "").toString())
            .set("advertise-client-urls", "http://n1.example:2379")
            .set("listen-metrics-urls", url("http", metricsPort, "").toString())
            .setAll(TlsFlags.of(keys.certificate(), keys.key()).forClients())
            .start();
    client = RpcClient.of("127.0.0.1:" + port);
    http2 = HttpClient.newBuilder().sslContext(ca.clientContext("browser")).build();
  }

  @AfterAll
  static void stop() {
    http2.close();
    client.close();
    server.close();
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1:2379,    http://127.0.0.1:2379,    200",
    "[::1]:2379,        http://[::1]:2379,        200",
    "n1.example:80,     http://n1.example,        200",
    "n1.example,        https://n1.example,       200", // through a proxy that terminates TLS
    "127.0.0.1:2379,    http://evil.example,      403",
    "127.0.0.1:2379,    http://127.0.0.1:8080,    403",
    "127.0.0.1:2379,    null,                     403",
    "evil.example:2379, http://evil.example:2379, 403" // DNS rebinding
  })
  void page_postsWithoutPreflight_writesOnlyIfItIsTheMembersOwn(
      String host, String origin, int status) throws IOException {
    long before = revision();

    String response = put(port, "Host: " + host, "Origin: " + origin, "Content-Type: text/plain");

    assertThat(response).startsWith("HTTP/1.1 " + status).doesNotContain("access-control");
    assertThat(revision()).isEqualTo(status == 200 ? before + 1 : before);
  }

  @ParameterizedTest
  @CsvSource({
    "localhost,    http://localhost,    101",
    "localhost,    http://evil.example, 403",
    "evil.example, http://evil.example, 403"
  })
  void page_opensWebSocket_isUpgradedOnlyIfItIsTheMembersOwn(String host, String origin, int status)
      throws IOException {
    String response =
        send(
            port,
            "GET /v3/watch",
            "",
            "Host: " + host,
            "Origin: " + origin,
            "Connection: Upgrade",
            "Upgrade: websocket",
            "Sec-WebSocket-Version: 13",
            "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==");

    assertThat(response).startsWith("HTTP/1.1 " + status);
  }

  @Test
  void foreignPage_sendsPreflight_isDenied() throws IOException {
    assertThat(preflight(port)).startsWith("HTTP/1.1 403").doesNotContain("access-control");
  }

  @Test
  void programWithoutOrigin_usesAnyHost_isServed() throws IOException {
    assertThat(put(port, "Host: other.example")).startsWith("HTTP/1.1 200");
  }

  /// A rebinding page can omit the `Origin` header only with these methods.
  @ParameterizedTest
  @ValueSource(strings = {"GET", "HEAD"})
  void rebindingPage_omitsOrigin_cannotCallTheApi(String method) throws IOException {
    assertThat(send(port, method + " /v3/kv/range", PUT, "Host: evil.example"))
        .startsWith("HTTP/1.1 501");
  }

  @Test
  void consoleUnderUnknownName_loadsModule_getsIt() throws IOException {
    assertThat(send(port, "HEAD " + LIBRARY, "", "Host: lb.example", "Origin: http://lb.example"))
        .startsWith("HTTP/1.1 200");
  }

  @ParameterizedTest
  @CsvSource({"https://127.0.0.1, 200", "http://127.0.0.1, 403", "https://evil.example, 403"})
  void page_postsOverHttp2_isCheckedAgainstTheAuthority(String origin, int status)
      throws Exception {
    HttpResponse<String> response =
        overHttp2(
            "/v3/kv/put",
            request ->
                request
                    .header("Origin", origin + ":" + port)
                    .POST(HttpRequest.BodyPublishers.ofString(PUT)));

    assertThat(response.statusCode()).isEqualTo(status);
  }

  @Test
  void corsWildcard_foreignPageCalls_isServedAsByEtcd() throws Exception {
    try (KvorumServer open = builder("open").set("cors", "*").start()) {
      int openPort = open.endpoint().getPort();

      assertThat(List.of(preflight(openPort), put(openPort, "Host: any", "Origin: null")))
          .allSatisfy(response ->
              assertThat(response)
                  .startsWith("HTTP/1.1 200")
                  .contains("access-control-allow-origin: *"));
    }
  }

  @Test
  void consoleFile_requestedTwice_isSentWithItsPolicyAndThenRevalidated() throws Exception {
    HttpResponse<String> first = overHttp2(LIBRARY, request -> request);
    String etag = first.headers().firstValue("etag").orElseThrow();
    HttpResponse<String> second =
        overHttp2(LIBRARY, request -> request.header("If-None-Match", "W/" + etag));

    assertThat(first.body()).contains("export { uPlot as default }");
    assertThat(first.headers().map())
        .containsEntry("content-type", List.of("text/javascript; charset=utf-8"))
        .containsEntry("x-content-type-options", List.of("nosniff"))
        .containsEntry("referrer-policy", List.of("no-referrer"))
        .containsEntry("cache-control", List.of("no-cache"));
    assertThat(first.headers().firstValue("content-security-policy").orElseThrow())
        .contains("default-src 'none'", "script-src 'self';", "frame-ancestors 'none'");
    assertThat(second.statusCode()).isEqualTo(304);
    assertThat(second.body()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "GET /ui,                               location: ui/",
    "GET /ui/,                              content-type: text/html",
    "GET /ui/vendor/uplot.css?v=1,          content-type: text/css",
    "GET /ui/vendor/,                       HTTP/1.1 404",
    "GET /ui/vendor/%2e%2e/vendor/uplot.js, HTTP/1.1 404",
    "POST /ui/,                             HTTP/1.1 405"
  })
  void consolePath_requested_responds(String request, String expected) throws IOException {
    assertThat(send(port, request, "", "Host: localhost")).contains(expected);
  }

  @Test
  void metricsUrl_consoleRequested_isNotFound() throws IOException {
    assertThat(getLibrary(metricsPort)).startsWith("HTTP/1.1 404");
  }

  @Test
  void consoleOrGatewayDisabled_consoleRequested_isNotFound() throws Exception {
    for (KvorumServer.Builder builder :
        List.of(
            builder("no-console").set("console", "false"),
            builder("no-gateway").set("enable-grpc-gateway", "false"))) {
      try (KvorumServer member = builder.start()) {
        assertThat(getLibrary(member.endpoint().getPort())).startsWith("HTTP/1.1 404");
      }
    }
  }

  private static KvorumServer.Builder builder(String name) throws IOException {
    EmbeddedMember member = EmbeddedMember.in(directory, name);
    return member.builder(List.of(member)).features(FEATURES);
  }

  private static long revision() {
    return client.kv().get("k").join().getHeader().getRevision();
  }

  private static URI url(String scheme, int port, String path) {
    return URI.create(scheme + "://127.0.0.1:" + port + path);
  }

  private static HttpResponse<String> overHttp2(
      String path, UnaryOperator<HttpRequest.Builder> customizer) throws Exception {
    HttpRequest request =
        customizer.apply(HttpRequest.newBuilder(url("https", port, path))).build();
    HttpResponse<String> response = http2.send(request, HttpResponse.BodyHandlers.ofString());
    assertThat(response.version()).isEqualTo(HttpClient.Version.HTTP_2);
    return response;
  }

  private static String getLibrary(int port) throws IOException {
    return send(port, "GET " + LIBRARY, "", "Host: localhost");
  }

  private static String put(int port, String... headers) throws IOException {
    return send(port, "POST /v3/kv/put", PUT, headers);
  }

  private static String preflight(int port) throws IOException {
    return send(
        port,
        "OPTIONS /v3/kv/put",
        "",
        "Host: localhost",
        "Origin: http://evil.example",
        "Access-Control-Request-Method: POST");
  }

  /// Returns the head of the response. The JDK's client does not let its caller choose the `Host`.
  private static String send(int port, String request, String body, String... headers)
      throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      String message =
          "%s HTTP/1.1\r\n%s\r\nContent-Length: %d\r\n\r\n%s"
              .formatted(request, String.join("\r\n", headers), body.length(), body);
      socket.getOutputStream().write(message.getBytes(UTF_8));
      return new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8))
          .lines()
          .takeWhile(line -> !line.isEmpty())
          .collect(Collectors.joining("\n"));
    }
  }
}
