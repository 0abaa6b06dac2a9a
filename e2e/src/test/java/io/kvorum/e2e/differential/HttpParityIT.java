package io.kvorum.e2e.differential;

import static io.kvorum.common.PortReservations.loopbackPort;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Sends the same HTTP/1 requests, byte for byte, to the client, metrics and peer ports of etcd and
/// Kvorum.
class HttpParityIT {
  private static final List<String> METHODS =
      words("GET HEAD POST PUT DELETE OPTIONS PATCH TRACE PROPFIND get Post");
  private static final List<String> PATHS =
      words(
          """
          / /health /livez /readyz /readyz/data_corruption /livez/unknown /metrics /version /debug/vars
          /members /v2/keys /v3 /v3beta /v3/kv/range /v3beta/kv/range /v3/unknown\
          """);

  /// Ways to write a request target. `@` stands for the path without its leading slash.
  private static final List<String> SPELLINGS =
      words(
          """
          /@ /@/ //@ /@// /./@ /x/../@ /../@ /@/. /@/.. //@?a=%20&b /%2F@ /%2e/@ /@%zz /@% /@+ /@;a /@#a @
          http://localhost/@ http://localhost//@ /@? /@?x=%zz /@?x=% /@?x=|{} /@?verbose /@?verbose=%zz
          /@?%zz&verbose /@?a;verbose /@?%76erbose=0 /@?=verbose /@?verbose#a /@?serializable=true
          /@?exclude=CORRUPT&exclude=data_corruption /@?exclude=NOSPACE /@?exclude=NOSPACE;a\
          """);

  private static final List<String> HEADERS =
      List.of(
          "Accept: application/json",
          "Accept: application/openmetrics-text",
          "Accept-Encoding: gzip",
          "Accept-Encoding: br, gzip;q=0.5",
          "Accept-Encoding: gzip;q=0",
          "Accept-Encoding: identity",
          "Content-Length: 0",
          "Content-Length: x",
          "Content-Length: -1",
          "Content-Length: 0\r\nContent-Length: 0",
          "Content-Length: 0\r\nContent-Length: 1",
          "Expect: 100-continue",
          "Host: other",
          "Range: bytes=0-1",
          "Upgrade: h2c",
          "Upgrade: websocket",
          "X-Empty:",
          "X-Folded: a\r\n b",
          "X-Latin: é",
          "No colon",
          "Authorization: Basic eDp5",
          "Cookie: " + "x".repeat(6_000));

  private static final Pattern COMPARED_HEADER =
      Pattern.compile("(?i)(allow|location|content-encoding|content-type):.*");

  @TempDir Path directory;

  @Test
  @Tag("slow")
  void sampleRequests_sent_getSameResponsesAsFromEtcd() throws Exception {
    compare(
        List.of(request("HEAD /metrics"), request("GET //health"), request("GET /health?x=%zz")));
  }

  @Test
  @Tag("full")
  void generatedRequests_sent_getSameResponsesAsFromEtcd() throws Exception {
    List<String> requests =
        new ArrayList<>(
            List.of(
                request("OPTIONS *"),
                request("GET *"),
                request("GET /%68ealth"),
                request("GET http://localhost")));
    for (String path : PATHS) {
      METHODS.forEach(method -> requests.add(request(method + " " + path)));
      SPELLINGS.forEach(
          form -> requests.add(request("GET " + form.replace("@", path.substring(1)))));
      requests.add(request("POST /" + path));
    }
    for (String path : List.of("/health", "/metrics", "/version")) {
      String get = request("GET " + path);
      HEADERS.forEach(
          header -> requests.add(get.replace("\r\n\r\n", "\r\n" + header + "\r\n\r\n")));
      requests.add(get.replace("\r\n", "\n"));
      requests.add(get.replace("Host: localhost\r\n", ""));
      requests.add(get.replace("localhost", ""));
      requests.add("GET " + path + " HTTP/1.0\r\n\r\n");
      requests.add("GET " + path + " HTTP/1.0\nAccept: */*\n\n");
    }

    compare(requests);
  }

  @Test
  @Tag("full")
  void emptyHostWhitelist_probed_rejectsOnlyOnTheClientUrl() throws Exception {
    for (ServerKind kind : List.of(ServerKind.ETCD, ServerKind.KVORUM)) {
      int client = loopbackPort();
      int metrics = loopbackPort();
      Path home = Files.createDirectory(directory.resolve(kind.name()));
      List<String> flags =
          List.of(
              "--host-whitelist=",
              "--data-dir=" + home.resolve("data"),
              "--listen-client-urls=http://127.0.0.1:" + client,
              "--advertise-client-urls=http://127.0.0.1:" + client,
              "--listen-metrics-urls=http://127.0.0.1:" + metrics,
              "--listen-peer-urls=http://127.0.0.1:" + loopbackPort());
      String probe = request("GET /health");

      try (ServerProcess server =
          ServerProcess.spawn(kind.command(), home, Map.of(), metrics, flags)) {
        server.awaitHealthy();

        assertThat(send(client, probe)).startsWith("421");
        assertThat(send(metrics, probe.replace("localhost", "rebound.example")))
            .startsWith(kind == ServerKind.ETCD ? "200" : "421");
      }
    }
  }

  private static List<String> words(String text) {
    return List.of(text.split("\\s+", -1));
  }

  private static String request(String methodAndTarget) {
    return methodAndTarget + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
  }

  private void compare(List<String> requests) throws IOException {
    Outcomes expected = observe(ServerKind.ETCD, requests);
    observe(ServerKind.KVORUM, requests).assertSameAs(expected);
  }

  private Outcomes observe(ServerKind kind, List<String> requests) throws IOException {
    int metrics = loopbackPort();
    int peer = loopbackPort();
    Outcomes outcomes = new Outcomes();
    try (ServerProcess server =
        ServerProcess.start(
            kind.command(),
            Files.createDirectory(directory.resolve(kind.name())),
            "--listen-metrics-urls=http://127.0.0.1:" + metrics,
            "--listen-peer-urls=http://127.0.0.1:" + peer)) {
      for (String request : requests) {
        outcomes.put("client " + request, send(server.clientPort(), request));
        outcomes.put("metrics " + request, send(metrics, request));
        outcomes.put("peer " + request, send(peer, request));
      }
      for (String alarm : List.of("NOSPACE", "CORRUPT")) {
        setAlarm(server, "ACTIVATE", alarm);
        for (String request : requests) {
          if (request.matches("(?s)GET /(health|livez|readyz).*")) {
            outcomes.put(alarm + " " + request, send(metrics, request));
          }
        }
        setAlarm(server, "DEACTIVATE", alarm);
      }
    }
    return outcomes;
  }

  private static void setAlarm(ServerProcess server, String action, String alarm)
      throws IOException {
    String json = "{\"action\":\"%s\",\"alarm\":\"%s\",\"memberID\":7}".formatted(action, alarm);
    String post =
        "POST /v3/maintenance/alarm HTTP/1.0\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(json.length(), json);
    assertThat(send(server.clientPort(), post)).startsWith("200");
  }

  private static String send(int port, String request) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(30_000);
      socket.getOutputStream().write(request.getBytes(ISO_8859_1));
      return summarize(
          request, readResponse(request, new BufferedInputStream(socket.getInputStream())));
    } catch (SocketException _) {
      return "rejected";
    }
  }

  /// Does not wait for the end of the stream if it can help it, because etcd's peer port can take
  /// seconds to close.
  private static String readResponse(String request, InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      int next = in.read();
      if (next < 0) {
        return "";
      }
      head.append((char) next);
    }
    Matcher length = Pattern.compile("(?i)content-length: (\\d+)").matcher(head);
    int bytes = length.find() ? Integer.parseInt(length.group(1)) : Integer.MAX_VALUE;
    return head + new String(in.readNBytes(request.startsWith("HEAD") ? 0 : bytes), ISO_8859_1);
  }

  /// Returns the parts of a response that a script can rely on.
  private static String summarize(String request, String response) {
    String status = response.isEmpty() ? "" : response.split(" ", 3)[1];
    if (status.isEmpty() || status.equals("400")) {
      return "rejected";
    }
    String[] parts = response.split("\r\n\r\n", 2);
    Stream<String> headers =
        parts[0]
            .lines()
            .filter(COMPARED_HEADER.asMatchPredicate())
            .map(line -> line.toLowerCase(Locale.ROOT).replaceAll(";.*", ""))
            .sorted();
    if (status.equals("307")) {
      return status + headers.filter(line -> line.startsWith("location")).toList();
    }
    if (status.equals("200") && request.matches("(?s).*/(metrics|version|debug/vars|members).*")) {
      return status + headers.toList() + (parts[1].isEmpty() ? "" : " with a body");
    }
    // etcd lists its checks in random order, and adds spaces to JSON at random.
    return status
        + headers.toList()
        + parts[1].replace("[+]disk ok\n", "").replace(", ", ",").lines().sorted().toList();
  }
}
