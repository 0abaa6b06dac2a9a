package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.kvorum.common.Threads;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.etcd.StatusResponse;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.raft.RoleKind;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;

/// A member that runs in the test's JVM, across its restarts, with client connections. Its threads
/// have a group of their own.
@SuppressWarnings("NullAway.Init") // initialized by launch
public final class RunningMember implements AutoCloseable {
  private final EmbeddedMember embedded;
  private final List<EmbeddedMember> initialMembers;
  private final UnaryOperator<KvorumServer.Builder> settings;
  private final ThreadGroup group;
  private final ManagedChannel channel;
  private final HttpClient http = HttpClient.newHttpClient();
  private FutureTask<KvorumServer> start;
  private Thread starter;

  /// Starts a single-member cluster with an empty data directory.
  public RunningMember(Path directory) throws Exception {
    this(directory, builder -> builder);
  }

  /// Starts a single-member cluster with an empty data directory and additional settings.
  public RunningMember(Path directory, UnaryOperator<KvorumServer.Builder> settings)
      throws Exception {
    this(List.of(EmbeddedMember.in(directory, "alone")), 0, settings);
    server();
  }

  private RunningMember(
      List<EmbeddedMember> initialMembers,
      int index,
      UnaryOperator<KvorumServer.Builder> settings) {
    this.embedded = initialMembers.get(index);
    this.initialMembers = initialMembers;
    this.settings = settings;
    this.group = Threads.newGroup(embedded.name());
    this.channel =
        Grpc.newChannelBuilderForAddress(
                "127.0.0.1", embedded.clientPort(), InsecureChannelCredentials.create())
            .build();
    launch();
  }

  /// Starts a cluster of members named `a`, `b`, and so on, and waits until all of them serve.
  public static List<RunningMember> cluster(
      Path directory, int size, UnaryOperator<KvorumServer.Builder> settings) throws Exception {
    List<EmbeddedMember> specs = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      specs.add(EmbeddedMember.in(directory, Character.toString('a' + i)));
    }
    List<RunningMember> members =
        IntStream.range(0, size).mapToObj(i -> new RunningMember(specs, i, settings)).toList();
    for (RunningMember member : members) {
      member.server();
    }
    return members;
  }

  public static void eventually(ThrowingRunnable assertion) {
    await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(20))
        .ignoreExceptions()
        .untilAsserted(assertion);
  }

  public static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  public void launch() {
    launch(_ -> {});
  }

  /// Starts the member in the background, with additional settings for this run.
  public void launch(Consumer<KvorumServer.Builder> overrides) {
    KvorumServer.Builder builder = settings.apply(embedded.builder(initialMembers));
    overrides.accept(builder);
    start = new FutureTask<>(builder::start);
    starter = Thread.ofPlatform().group(group).start(start);
  }

  /// Waits until the member has started.
  public KvorumServer server() throws Exception {
    try {
      return start.get(1, TimeUnit.MINUTES);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    }
  }

  /// Stops the member, even if it is still starting, and checks that it leaves no thread behind.
  public void stop() {
    starter.interrupt();
    Threads.joinUninterruptibly(starter);
    if (start.state() == FutureTask.State.SUCCESS) {
      start.resultNow().close();
    }
    eventually(() ->
        assertThat(Thread.getAllStackTraces().keySet())
            .filteredOn(thread -> group.equals(thread.getThreadGroup()))
            .map(Thread::getName)
            .noneMatch(name -> name.startsWith(embedded.name() + "-")));
  }

  public long id() throws Exception {
    return server().admin().status().self().value();
  }

  public void becomeLeader() {
    eventually(() -> {
      server().admin().requestLeadership();
      assertThat(server().admin().status().role()).isEqualTo(RoleKind.LEADER);
    });
  }

  public KVGrpc.KVBlockingStub kv() {
    channel.resetConnectBackoff();
    return KVGrpc.newBlockingStub(channel).withDeadlineAfter(Duration.ofSeconds(5));
  }

  public long put(String key, String value) {
    return kv().put(PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build())
        .getHeader()
        .getRevision();
  }

  public List<KeyValue> readAll(long revision) {
    return kv().range(
            RangeRequest.newBuilder()
                .setKey(bytes("\0"))
                .setRangeEnd(bytes("\0"))
                .setRevision(revision)
                .build())
        .getKvsList();
  }

  public Path file(String name) {
    return embedded.data().resolve("member").resolve(name);
  }

  public Path database() throws IOException {
    try (Stream<Path> paths = Files.list(file(""))) {
      return paths
          .filter(path -> path.getFileName().toString().startsWith("db"))
          .max(Comparator.naturalOrder())
          .orElseThrow();
    }
  }

  public EmbeddedMember embedded() {
    return embedded;
  }

  public ManagedChannel channel() {
    return channel;
  }

  /// Returns the client address, `127.0.0.1:port`.
  public String endpoint() {
    return "127.0.0.1:" + embedded.clientPort();
  }

  public Channel channel(ApiProtocol protocol) {
    return switch (protocol) {
      case GRPC -> channel;
      case JSON -> new JsonChannel(start.resultNow().rpcs, http, endpoint(), "");
    };
  }

  public Socket connect() throws IOException {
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
  public String get(String path) throws IOException, InterruptedException {
    return send(request(path)).body();
  }

  /// Returns the status code, a space, and the body.
  public String getWithStatus(String path) throws IOException, InterruptedException {
    HttpResponse<String> response = send(request(path));
    return response.statusCode() + " " + response.body();
  }

  public double metric(String name) throws IOException, InterruptedException {
    return get("/metrics")
        .lines()
        .filter(line -> line.startsWith(name + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
        .sum();
  }

  public StatusResponse status() {
    return MaintenanceGrpc.newBlockingStub(channel).status(StatusRequest.getDefaultInstance());
  }

  /// Posts JSON.
  ///
  /// @param headers alternating names and values
  public HttpResponse<String> post(String path, String json, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request = request(path).POST(HttpRequest.BodyPublishers.ofString(json));
    return send(headers.length == 0 ? request : request.headers(headers));
  }

  @Override
  public void close() {
    http.shutdownNow();
    channel.shutdownNow();
    stop();
    assertThat(embedded.exitCodes()).doesNotContain(1);
  }

  /// Asserts that the member has neither failed nor been removed.
  public void assertNotStopped() {
    assertThat(embedded.exitCodes()).isEmpty();
  }
}
