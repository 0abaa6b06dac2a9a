package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Sends the same JSON to etcd and Kvorum and compares the responses: status, content type, and
/// body, ignoring whitespace.
///
/// Both servers advertise the same URLs, so they have the same IDs.
final class GatewayComparison implements AutoCloseable {
  private static final String SHARED_PEER_URL = "http://127.0.0.1:2380";
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /// Matches a JSON string, or whitespace outside strings. Consumes runs of characters, because one
  /// stack frame per character would overflow on long strings.
  private static final Pattern STRING_OR_WHITESPACE =
      Pattern.compile("(\"(?:[^\"\\\\]++|\\\\.)*\")|\\s+");

  private static final Pattern TOKEN = Pattern.compile("\"token\":\"([^\"]+)\"");
  private static final Pattern CODE = Pattern.compile("\"code\":\\d+");

  private final Target etcd;
  private final Target kvorum;
  private final Set<String> compared = new TreeSet<>();
  private final List<String> differences = new ArrayList<>();

  /// A server's response.
  private record Response(int status, String type, String body) {
    private static final String TERM = "raft_term";
    private static final String VALUE = "(\"[^\"]*\"|\\d+|\\[[^\\]]*])";

    /// Masks the values of the given fields and strips whitespace.
    Response without(String... volatileFields) {
      String same =
          STRING_OR_WHITESPACE
              .matcher(body)
              .replaceAll(
                  part -> part.group(1) == null ? "" : Matcher.quoteReplacement(part.group()));
      same = same.replaceAll(",\"leader_id\":\"\\d+\"", ""); // etcd has it from 3.8 on
      for (String name : Stream.concat(Stream.of(TERM), Stream.of(volatileFields)).toList()) {
        same = same.replaceAll("(?<=\"" + name + "\":)" + VALUE, "…");
      }
      return new Response(status, type, same);
    }

    /// Reduces an error response to its code.
    Response codeOnly() {
      Matcher code = CODE.matcher(without().body());
      return new Response(status, type, code.find() ? code.group() : "");
    }
  }

  /// A server and its client's auth token.
  private static final class Target implements AutoCloseable {
    private final ServerProcess server;
    private final HttpClient client = HttpClient.newHttpClient();
    private String token = "";

    Target(ServerKind kind, Path directory) throws IOException {
      server =
          ServerProcess.start(
              kind.command(),
              directory,
              "--initial-advertise-peer-urls=" + SHARED_PEER_URL,
              "--initial-cluster=default=" + SHARED_PEER_URL,
              "--bcrypt-cost=4");
    }

    URI uri(String scheme, String path) {
      return URI.create(scheme + "://" + server.endpoint() + path);
    }

    /// Returns the response, or its first lines if it is an unbounded stream.
    Response send(String method, String path, String json, long lines)
        throws IOException, InterruptedException {
      HttpRequest.Builder request =
          HttpRequest.newBuilder(uri("http", path))
              .timeout(TIMEOUT)
              .method(method, HttpRequest.BodyPublishers.ofString(json));
      if (!token.isEmpty()) {
        var _ = request.header("Authorization", token);
      }
      HttpResponse<Stream<String>> response =
          client.send(request.build(), HttpResponse.BodyHandlers.ofLines());
      try (Stream<String> text = response.body()) {
        return new Response(
            response.statusCode(),
            response.headers().firstValue("content-type").orElse(""),
            text.limit(lines).collect(Collectors.joining("\n")));
      }
    }

    @Override
    public void close() {
      client.shutdownNow();
      server.close();
    }
  }

  GatewayComparison(Path directory) throws IOException {
    etcd = new Target(ServerKind.ETCD, Files.createDirectory(directory.resolve("etcd")));
    kvorum = new Target(ServerKind.KVORUM, Files.createDirectory(directory.resolve("kvorum")));
  }

  /// Returns whether Kvorum serves this path, by probing it with an empty request.
  boolean isServed(String path) throws Exception {
    String code = kvorum.send("POST", path, "{}", 1).codeOnly().body();
    return !code.equals("\"code\":12") && !code.equals("\"code\":5");
  }

  /// Compares the responses to a POST.
  ///
  /// @param volatileFields the fields whose values may differ
  void compare(String path, String json, String... volatileFields) throws Exception {
    recordComparison(
        path + " " + json,
        etcd.send("POST", path, json, Long.MAX_VALUE).without(volatileFields),
        kvorum.send("POST", path, json, Long.MAX_VALUE).without(volatileFields));
    compared.add(path);
  }

  /// Compares the first lines of streaming responses.
  void compareLines(int lines, String path, String json) throws Exception {
    recordComparison(
        path + " " + json,
        etcd.send("POST", path, json, lines).without(),
        kvorum.send("POST", path, json, lines).without());
    compared.add(path);
  }

  /// Compares only the status and error code.
  void compareCode(String method, String path, String json) throws Exception {
    recordComparison(
        method + " " + path + " " + json,
        etcd.send(method, path, json, Long.MAX_VALUE).codeOnly(),
        kvorum.send(method, path, json, Long.MAX_VALUE).codeOnly());
    if (method.equals("POST")) {
      compared.add(path);
    }
  }

  /// Opens a WebSocket to each server, sends the messages, and compares one response per message.
  void compareMessages(String path, String... messages) throws Exception {
    recordComparison(
        "WebSocket " + path,
        new Response(0, "", JsonSocket.exchange(etcd.uri("ws", path), etcd.token, messages))
            .without(),
        new Response(0, "", JsonSocket.exchange(kvorum.uri("ws", path), kvorum.token, messages))
            .without());
  }

  private void recordComparison(
      String description, Response etcdResponse, Response kvorumResponse) {
    if (!kvorumResponse.equals(etcdResponse)) {
      differences.add(
          "%s%n  etcd:   %s%n  kvorum: %s".formatted(description, etcdResponse, kvorumResponse));
    }
  }

  /// Authenticates. Later requests carry the token.
  void authenticate(String json) throws Exception {
    for (Target target : List.of(etcd, kvorum)) {
      Response response =
          target.send("POST", "/v3/auth/authenticate", json, Long.MAX_VALUE).without();
      Matcher token = TOKEN.matcher(response.body());
      assertThat(token.find()).as(response.toString()).isTrue();
      target.token = token.group(1);
    }
  }

  /// Returns the paths compared so far.
  Set<String> compared() {
    return compared;
  }

  /// Fails if any comparison found a difference.
  void assertSame() {
    assertThat(differences).as(() -> String.join("\n", differences)).isEmpty();
  }

  @Override
  public void close() {
    etcd.close();
    kvorum.close();
  }
}
