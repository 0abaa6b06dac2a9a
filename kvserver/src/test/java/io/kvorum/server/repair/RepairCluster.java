package io.kvorum.server.repair;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.common.Threads;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.raft.RoleKind;
import io.kvorum.server.EmbeddedMember;
import io.kvorum.server.KvorumServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;

/// Three in-process members, and a client that keeps writing to all of them.
final class RepairCluster implements AutoCloseable {
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(5);

  final List<Node> nodes = new ArrayList<>();
  private final List<EmbeddedMember> members = new ArrayList<>();
  private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
  private final Thread writer = new Thread(this::write);

  RepairCluster(Path directory) throws Exception {
    for (String name : List.of("a", "b", "c")) {
      members.add(EmbeddedMember.in(directory, name));
    }
    members.forEach(member -> nodes.add(new Node(member)));
    for (Node node : nodes) {
      node.server();
    }
    writer.start();
  }

  static void eventually(ThrowingRunnable assertion) {
    await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(20))
        .ignoreExceptions()
        .untilAsserted(assertion);
  }

  static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private void write() {
    for (int i = 0; !Thread.currentThread().isInterrupted(); i++) {
      try {
        nodes.get(i % nodes.size()).put("load/" + i, "");
        acknowledged.add("load/" + i);
      } catch (StatusRuntimeException _) {
        // The member is down, or the cluster has no leader.
      }
      LockSupport.parkNanos(WRITE_INTERVAL.toNanos());
    }
  }

  /// Waits until the cluster has acknowledged more writes.
  void awaitWrites() {
    int target = acknowledged.size() + 10;
    eventually(() -> assertThat(acknowledged).hasSizeGreaterThan(target));
  }

  /// Checks that all members serve the same keys, including every acknowledged one.
  void assertConsistent() {
    awaitWrites();
    Set<String> expected = Set.copyOf(acknowledged);
    eventually(
        () -> {
          long revision = nodes.getFirst().put("fence", "");
          List<KeyValue> reference = nodes.getFirst().readAll(revision);
          assertThat(reference).map(kv -> kv.getKey().toStringUtf8()).containsAll(expected);
          for (Node node : nodes) {
            assertThat(node.readAll(revision).equals(reference)).isTrue();
          }
        });
    assertThat(members).allSatisfy(member -> assertThat(member.exitCodes()).isEmpty());
  }

  @Override
  public void close() {
    writer.interrupt();
    Threads.joinUninterruptibly(writer);
    for (Node node : nodes) {
      node.channel.shutdownNow();
      node.stop();
    }
  }

  /// A member across its restarts. Its threads have a group of their own.
  final class Node {
    final EmbeddedMember member;
    final ManagedChannel channel;
    private final ThreadGroup group;
    private FutureTask<KvorumServer> start;
    private Thread starter;

    private Node(EmbeddedMember member) {
      this.member = member;
      this.group = Threads.newGroup(member.name());
      this.channel =
          Grpc.newChannelBuilderForAddress(
                  "127.0.0.1", member.clientPort(), InsecureChannelCredentials.create())
              .build();
      launch(_ -> {});
    }

    void launch() {
      launch(_ -> {});
    }

    /// Starts the member in the background.
    void launch(Consumer<KvorumServer.Builder> settings) {
      KvorumServer.Builder builder =
          member.builder(members).set("divergence-check-interval", "200ms");
      settings.accept(builder);
      start = new FutureTask<>(builder::start);
      starter = Thread.ofPlatform().group(group).start(start);
    }

    /// Waits until the member has started.
    KvorumServer server() throws Exception {
      return start.get(1, TimeUnit.MINUTES);
    }

    /// Stops the member, even if it is still starting, and checks that it leaves no thread behind.
    void stop() {
      starter.interrupt();
      Threads.joinUninterruptibly(starter);
      if (start.state() == FutureTask.State.SUCCESS) {
        start.resultNow().close();
      }
      eventually(
          () ->
              assertThat(Thread.getAllStackTraces().keySet())
                  .filteredOn(thread -> group.equals(thread.getThreadGroup()))
                  .map(Thread::getName)
                  .noneMatch(name -> name.startsWith(member.name() + "-")));
    }

    long id() throws Exception {
      return server().admin().status().self().value();
    }

    void becomeLeader() {
      eventually(
          () -> {
            server().admin().requestLeadership();
            assertThat(server().admin().status().role()).isEqualTo(RoleKind.LEADER);
          });
    }

    KVGrpc.KVBlockingStub kv() {
      channel.resetConnectBackoff();
      return KVGrpc.newBlockingStub(channel).withDeadlineAfter(Duration.ofSeconds(5));
    }

    long put(String key, String value) {
      return kv().put(PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build())
          .getHeader()
          .getRevision();
    }

    List<KeyValue> readAll(long revision) {
      return kv().range(
              RangeRequest.newBuilder()
                  .setKey(bytes("\0"))
                  .setRangeEnd(bytes("\0"))
                  .setRevision(revision)
                  .build())
          .getKvsList();
    }

    /// Returns the status code, a space, and the body.
    String get(String path) throws IOException {
      HttpURLConnection connection =
          (HttpURLConnection)
              URI.create("http://127.0.0.1:" + member.clientPort() + path).toURL().openConnection();
      connection.setRequestProperty("Connection", "close");
      int status = connection.getResponseCode();
      try (InputStream body =
          status == 200 ? connection.getInputStream() : connection.getErrorStream()) {
        return status + " " + new String(body.readAllBytes(), UTF_8);
      }
    }

    double metric(String name) throws IOException {
      return get("/metrics")
          .lines()
          .filter(line -> line.startsWith(name + " "))
          .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
          .sum();
    }

    /// Waits until the member serves again after exactly `count` repairs in this run.
    void awaitRepairs(int count) {
      eventually(
          () ->
              assertThat(get("/metrics"))
                  .contains(
                      "kvorum_automatic_actions_total{action=\"store_repair\"} " + count,
                      "kvorum_server_state{state=\"serving\"} 1"));
    }

    Path file(String name) {
      return member.data().resolve("member").resolve(name);
    }

    Path database() throws IOException {
      try (Stream<Path> paths = Files.list(file(""))) {
        return paths
            .filter(path -> path.getFileName().toString().startsWith("db"))
            .max(Comparator.naturalOrder())
            .orElseThrow();
      }
    }
  }
}
