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

/// Sends the same JSON to an etcd and to a Kvorum, and compares the answers: their status, their
/// content type, and their text without spaces.
///
/// Both servers advertise the same URLs, so they have the same ids.
final class JsonPair implements AutoCloseable {
  private static final String SAME_PEER = "http://127.0.0.1:2380";
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /// A text in JSON, or spaces outside of texts. It takes many letters at once, because texts may
  /// be too long for one step of the stack per letter.
  private static final Pattern TEXT_OR_SPACES =
      Pattern.compile("(\"(?:[^\"\\\\]++|\\\\.)*\")|\\s+");

  private static final Pattern TOKEN = Pattern.compile("\"token\":\"([^\"]+)\"");
  private static final Pattern CODE = Pattern.compile("\"code\":\\d+");

  private final Side etcd;
  private final Side kvorum;
  private final Set<String> compared = new TreeSet<>();
  private final List<String> differences = new ArrayList<>();

  /// What a server has answered.
  private record Answer(int status, String type, String text) {
    private static final String TERM = "raft_term";
    private static final String VALUE = "(\"[^\"]*\"|\\d+|\\[[^\\]]*])";

    /// Replaces the values of some fields, and removes spaces.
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

    /// Leaves only the code of an error, if there is one.
    Answer codeAlone() {
      Matcher code = CODE.matcher(without().text());
      return new Answer(status, type, code.find() ? code.group() : "");
    }
  }

  /// One server, and the token with which its client has logged in.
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

    /// Returns the answer, or its first lines if it may go on for ever.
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

  /// Whether Kvorum has the method at this path. Asks with an empty request.
  boolean isServed(String path) throws Exception {
    String code = kvorum.send("POST", path, "{}", 1).codeAlone().text();
    return !code.equals("\"code\":12") && !code.equals("\"code\":5");
  }

  /// Compares the answers to a POST.
  ///
  /// @param varying the fields whose values may differ
  void compare(String path, String json, String... varying) throws Exception {
    note(
        path + " " + json,
        etcd.send("POST", path, json, Long.MAX_VALUE).without(varying),
        kvorum.send("POST", path, json, Long.MAX_VALUE).without(varying));
    compared.add(path);
  }

  /// Compares the first lines of answers that do not end.
  void compareLines(int lines, String path, String json) throws Exception {
    note(
        path + " " + json,
        etcd.send("POST", path, json, lines).without(),
        kvorum.send("POST", path, json, lines).without());
    compared.add(path);
  }

  /// Compares only the status and the code of the answers.
  void compareCode(String method, String path, String json) throws Exception {
    note(
        method + " " + path + " " + json,
        etcd.send(method, path, json, Long.MAX_VALUE).codeAlone(),
        kvorum.send(method, path, json, Long.MAX_VALUE).codeAlone());
    if (method.equals("POST")) {
      compared.add(path);
    }
  }

  /// Opens a WebSocket to each server, sends these messages, and compares as many answers.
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

  /// Logs in. Later requests have the token.
  void logIn(String json) throws Exception {
    for (Side side : List.of(etcd, kvorum)) {
      Answer answer = side.send("POST", "/v3/auth/authenticate", json, Long.MAX_VALUE).without();
      Matcher token = TOKEN.matcher(answer.text());
      assertThat(token.find()).as(answer.toString()).isTrue();
      side.token = token.group(1);
    }
  }

  /// The paths whose answers were compared.
  Set<String> compared() {
    return compared;
  }

  /// Fails if any of the comparisons has found a difference.
  void assertSame() {
    assertThat(differences).as(() -> String.join("\n", differences)).isEmpty();
  }

  @Override
  public void close() {
    etcd.close();
    kvorum.close();
  }
}
