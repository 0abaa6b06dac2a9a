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
final class JsonPair implements AutoCloseable {
  private static final String SAME_PEER = "http://127.0.0.1:2380";
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /// Matches a JSON string, or whitespace outside strings. Consumes runs of characters, because one
  /// stack frame per character would overflow on long strings.
  private static final Pattern TEXT_OR_SPACES =
      Pattern.compile("(\"(?:[^\"\\\\]++|\\\\.)*\")|\\s+");

  private static final Pattern TOKEN = Pattern.compile("\"token\":\"([^\"]+)\"");
  private static final Pattern CODE = Pattern.compile("\"code\":\\d+");

  private final Side etcd;
  private final Side kvorum;
  private final Set<String> compared = new TreeSet<>();
  private final List<String> differences = new ArrayList<>();

  /// A server's response.
  private record Answer(int status, String type, String text) {
    private static final String TERM = "raft_term";
    private static final String VALUE = "(\"[^\"]*\"|\\d+|\\[[^\\]]*])";

    /// Masks the values of the given fields and strips whitespace.
    Answer without(String... varying) {
      String same =
          TEXT_OR_SPACES
              .matcher(text)
              .replaceAll(
                  part -> part.group(1) == null ? "" : Matcher.quoteReplacement(part.group()));
      for (String name : Stream.concat(Stream.of(TERM), Stream.of(varying)).toList()) {
        same = same.replaceAll("(?<=\"" + name + "\":)" + VALUE, "…");
      }
      return new Answer(status, type, same);
    }

    /// Reduces an error response to its code.
    Answer codeAlone() {
      Matcher code = CODE.matcher(without().text());
      return new Answer(status, type, code.find() ? code.group() : "");
    }
  }

  /// A server and its client's auth token.
  private static final class Side implements AutoCloseable {
    private final ServerProcess server;
    private final HttpClient client = HttpClient.newHttpClient();
    private String token = "";

    Side(ServerKind kind, Path directory) throws IOException {
      server =
          ServerProcess.start(
              kind.command(),
              directory,
              "--initial-advertise-peer-urls=" + SAME_PEER,
              "--initial-cluster=default=" + SAME_PEER,
              "--bcrypt-cost=4");
    }

    URI uri(String scheme, String path) {
      return URI.create(scheme + "://" + server.endpoint() + path);
    }

    /// Returns the response, or its first lines if it is an unbounded stream.
    Answer send(String method, String path, String json, long lines)
        throws IOException, InterruptedException {
      HttpRequest.Builder request =
          HttpRequest.newBuilder(uri("http", path))
              .timeout(PATIENCE)
              .method(method, HttpRequest.BodyPublishers.ofString(json));
      if (!token.isEmpty()) {
        var _ = request.header("Authorization", token);
      }
      HttpResponse<Stream<String>> answer =
          client.send(request.build(), HttpResponse.BodyHandlers.ofLines());
      try (Stream<String> text = answer.body()) {
        return new Answer(
            answer.statusCode(),
            answer.headers().firstValue("content-type").orElse(""),
            text.limit(lines).collect(Collectors.joining("\n")));
      }
    }

    @Override
    public void close() {
      client.shutdownNow();
      server.close();
    }
  }

  JsonPair(Path directory) throws IOException {
    etcd = new Side(ServerKind.ETCD, Files.createDirectory(directory.resolve("etcd")));
    kvorum = new Side(ServerKind.KVORUM, Files.createDirectory(directory.resolve("kvorum")));
  }

  /// Returns whether Kvorum serves this path, by probing it with an empty request.
  boolean isServed(String path) throws Exception {
    String code = kvorum.send("POST", path, "{}", 1).codeAlone().text();
    return !code.equals("\"code\":12") && !code.equals("\"code\":5");
  }

  /// Compares the responses to a POST.
  ///
  /// @param varying the fields whose values may differ
  void compare(String path, String json, String... varying) throws Exception {
    note(
        path + " " + json,
        etcd.send("POST", path, json, Long.MAX_VALUE).without(varying),
        kvorum.send("POST", path, json, Long.MAX_VALUE).without(varying));
    compared.add(path);
  }

  /// Compares the first lines of streaming responses.
  void compareLines(int lines, String path, String json) throws Exception {
    note(
        path + " " + json,
        etcd.send("POST", path, json, lines).without(),
        kvorum.send("POST", path, json, lines).without());
    compared.add(path);
  }

  /// Compares only the status and error code.
  void compareCode(String method, String path, String json) throws Exception {
    note(
        method + " " + path + " " + json,
        etcd.send(method, path, json, Long.MAX_VALUE).codeAlone(),
        kvorum.send(method, path, json, Long.MAX_VALUE).codeAlone());
    if (method.equals("POST")) {
      compared.add(path);
    }
  }

  /// Opens a WebSocket to each server, sends the messages, and compares one response per message.
  void compareMessages(String path, String... messages) throws Exception {
    note(
        "WebSocket " + path,
        new Answer(0, "", JsonSocket.exchange(etcd.uri("ws", path), etcd.token, messages))
            .without(),
        new Answer(0, "", JsonSocket.exchange(kvorum.uri("ws", path), kvorum.token, messages))
            .without());
  }

  private void note(String what, Answer ofEtcd, Answer ofKvorum) {
    if (!ofKvorum.equals(ofEtcd)) {
      differences.add("%s%n  etcd:   %s%n  kvorum: %s".formatted(what, ofEtcd, ofKvorum));
    }
  }

  /// Authenticates. Later requests carry the token.
  void logIn(String json) throws Exception {
    for (Side side : List.of(etcd, kvorum)) {
      Answer answer = side.send("POST", "/v3/auth/authenticate", json, Long.MAX_VALUE).without();
      Matcher token = TOKEN.matcher(answer.text());
      assertThat(token.find()).as(answer.toString()).isTrue();
      side.token = token.group(1);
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
