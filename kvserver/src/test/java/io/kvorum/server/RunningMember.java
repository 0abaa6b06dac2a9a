package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;

/// A running single-member cluster ([EmbeddedMember]) with client connections.
final class RunningMember implements AutoCloseable {
  private final EmbeddedMember embedded;
  private final KvorumServer member;
  private final ManagedChannel channel;
  private final HttpClient http = HttpClient.newHttpClient();

  /// Starts the member with an empty data directory.
  RunningMember(Path directory) throws Exception {
    this(directory, builder -> builder);
  }

  /// Starts the member with an empty data directory and additional settings.
  RunningMember(Path directory, UnaryOperator<KvorumServer.Builder> settings) throws Exception {
    embedded = EmbeddedMember.in(directory, "alone");
    member = settings.apply(embedded.builder(List.of(embedded))).start();
    channel =
        Grpc.newChannelBuilderForAddress(
                "127.0.0.1", embedded.clientPort(), InsecureChannelCredentials.create())
            .build();
  }

  ManagedChannel channel() {
    return channel;
  }

  /// Returns the client address, `127.0.0.1:port`.
  String endpoint() {
    return "127.0.0.1:" + embedded.clientPort();
  }

  Channel channel(ApiProtocol protocol) {
    return switch (protocol) {
      case GRPC -> channel;
      case JSON -> new JsonChannel(http, endpoint(), "");
    };
  }

  Socket connect() throws IOException {
    return new Socket(InetAddress.getLoopbackAddress(), embedded.clientPort());
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + embedded.clientPort() + path));
  }

  private HttpResponse<String> send(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  /// Returns the response body, regardless of status.
  String get(String path) throws IOException, InterruptedException {
    return send(request(path)).body();
  }

  /// Posts JSON.
  ///
  /// @param headers alternating names and values
  HttpResponse<String> post(String path, String json, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request = request(path).POST(HttpRequest.BodyPublishers.ofString(json));
    return send(headers.length == 0 ? request : request.headers(headers));
  }

  @Override
  public void close() {
    http.shutdownNow();
    channel.shutdownNow();
    member.close();
    assertNotStopped();
  }

  /// Asserts that the member has neither failed nor been removed.
  void assertNotStopped() {
    assertThat(embedded.exitCodes()).isEmpty();
  }
}
