package io.kvorum.e2e.badinput;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.ServerProcess;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Sends malformed JSON, headers and WebSocket frames to a member's gateway; see [FuzzRun]. Any
/// JSON must yield either a response or a descriptive error.
@Tag("full")
class GatewayFuzzIT {
  private static final int SECONDS = FuzzRun.seconds(3);

  @TempDir private Path directory;

  @Test
  void malformedJson_sentToGateway_doesNotAffectOtherClients() throws Exception {
    ServerProcess server = ServerProcess.kvorum(directory, FuzzedMember.SMALL_HEAP);
    try (FuzzedMember member = FuzzedMember.of(server, TestClient.of(server))) {
      int port = server.clientPort();
      FuzzRun.run(
          SECONDS,
          List.of(member),
          List.of(
              new JsonBodies(port),
              new PortFuzzer("headers", port, Optional.empty(), Recording.ofJsonRequests()),
              new PortFuzzer("frames", port, Optional.empty(), Recording.ofWebSockets())));
    }
  }

  /// Sends malformed bodies in well-formed requests.
  private record JsonBodies(int port) implements FuzzRun.Fuzzer {
    /// Terminates streaming calls.
    private static final String TIMEOUT = "50m";

    /// A stream with no requests has an empty response.
    private static final Pattern RESPONSE = Pattern.compile("(\\{.*}\n?)?", Pattern.DOTALL);

    /// Requests that cannot affect other clients, however they are mutated.
    private static final List<Request> REQUESTS =
        List.of(
            new Request("kv/put", "{\"key\":\"ZnV6emVk\",\"value\":\"ZnV6emVk\",\"prev_kv\":true}"),
            new Request(
                "kv/range",
                "{\"key\":\"ZnV6emVk\",\"range_end\":\"AA==\",\"limit\":\"7\","
                    + "\"sort_order\":\"DESCEND\",\"sort_target\":2,\"revision\":1e0}"),
            new Request(
                "kv/txn",
                "{\"compare\":[{\"key\":\"ZnV6emVk\",\"target\":\"VERSION\",\"version\":\"0\"}],"
                    + "\"success\":[{\"request_put\":{\"key\":\"ZnV6emVk\"}}],"
                    + "\"failure\":[{\"request_txn\":{\"success\":["
                    + "{\"request_range\":{\"key\":\"ZnV6emVk\"}}]}}]}"),
            new Request(
                "watch",
                "{\"create_request\":{\"key\":\"ZnV6emVk\",\"start_revision\":2,"
                    + "\"filters\":[\"NODELETE\"]}}\n{\"progress_request\":{}}"),
            new Request("lease/grant", "{\"TTL\":\"60\",\"ID\":0}"),
            new Request("lease/keepalive", "{\"ID\":\"7\"}{\"ID\":8} {\"ID\":-9}"),
            new Request("cluster/member/list", "{\"linearizable\":false}"),
            new Request("auth/authenticate", "{\"name\":\"\\u00e4 \\\"\",\"password\":\"/\"}"));

    private record Request(String path, String json) {}

    @Override
    public String name() {
      return "bodies";
    }

    @Override
    public long run(long seed, long deadlineNanos) throws Exception {
      InputMutator inputMutator = new InputMutator(seed);
      int inputs = 0;
      try (HttpClient client = HttpClient.newHttpClient()) {
        while (System.nanoTime() < deadlineNanos) {
          Request wellFormed = REQUESTS.get(inputs % REQUESTS.size());
          ByteString json = inputMutator.next(ByteString.copyFromUtf8(wellFormed.json()));
          HttpResponse<String> response =
              client.send(
                  HttpRequest.newBuilder(
                          URI.create(
                              "http://127.0.0.1:%d/v3/%s".formatted(port, wellFormed.path())))
                      .header("Grpc-Timeout", TIMEOUT)
                      .POST(HttpRequest.BodyPublishers.ofByteArray(json.toByteArray()))
                      .build(),
                  HttpResponse.BodyHandlers.ofString());

          assertThat(response.statusCode()).as("%s", json).isIn(200, 400, 404, 429, 504);
          assertThat(response.body()).as("%s", json).matches(RESPONSE);
          inputs++;
        }
      }
      return inputs;
    }
  }
}
