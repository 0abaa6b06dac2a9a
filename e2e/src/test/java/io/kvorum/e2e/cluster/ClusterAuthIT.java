package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Defragmentation.defragment;
import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.kvorum.client.core.AuthClient;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.WatchObserver;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.HashRequest;
import io.kvorum.proto.etcd.StatusResponse;
import io.kvorum.proto.mvcc.Event;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests users, roles and permissions in a real cluster whose members restart. Each user's password
/// is the user name. Alice can read and write the prefix `a/`.
@Tag("full")
class ClusterAuthIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /// Short enough that a member needs a snapshot after downtime.
  private static final String SHORT_LOG = "--snapshot-catchup-entries=20";

  private static final ByteString PREFIX = ByteString.copyFromUtf8("a/");
  private static final ByteString PREFIX_END = ByteString.copyFromUtf8("a0");

  @TempDir private Path directory;
  private final List<RpcClient> clients = new ArrayList<>();
  private Cluster cluster;

  /// Connected to all members.
  private RpcClient root;

  @BeforeEach
  void start() throws IOException {
    cluster = Cluster.start(directory, SHORT_LOG, "--bcrypt-cost=4");
    root = client("root", cluster.members());
    AuthClient auth = root.auth();
    auth.addUser("root", "root").join();
    auth.addUser("alice", "alice").join();
    auth.addRole("writer").join();
    auth.grantPermission("writer", permission(PREFIX, PREFIX_END)).join();
    auth.grantRole("alice", "writer").join();
    auth.grantRole("root", "root").join();
    auth.enable().join();
  }

  @AfterEach
  void stop() {
    clients.forEach(RpcClient::close);
    cluster.close();
  }

  private static Permission permission(ByteString first, ByteString end) {
    return Permission.newBuilder()
        .setPermType(Permission.Type.READWRITE)
        .setKey(first)
        .setRangeEnd(end)
        .build();
  }

  private RpcClient client(String user, List<ClusterMember> members) {
    RpcClient client =
        RpcClient.builder(members.stream().map(ClusterMember::endpoint).toArray(String[]::new))
            .credentials(user, user)
            .allowPlaintextCredentials()
            .callTimeout(TIMEOUT)
            .build();
    clients.add(client);
    return client;
  }

  private ClusterMember leader() {
    return cluster.members().stream()
        .filter(member -> {
          StatusResponse status = status(member);
          return status.getLeader() == status.getHeader().getMemberId();
        })
        .findFirst()
        .orElseThrow();
  }

  private StatusResponse status(ClusterMember member) {
    return client("root", List.of(member)).maintenance().status().join();
  }

  /// In etcd, a member that installed a snapshot did not reload its users until the next restart.
  /// It rejected its clients, authorized writes differently from its peers, and could not expire
  /// leases as leader (etcd 13205, 14571, 14648).
  @Test
  void authChanges_whileMembersRestart_allMembersAgreeAndAuthorizeConsistently() throws Exception {
    ClusterMember leader = leader();
    ClusterMember behind =
        cluster.members().stream().filter(member -> member != leader).findFirst().orElseThrow();
    List<ClusterMember> others =
        cluster.members().stream().filter(member -> member != behind).toList();
    try (AuthChurn authChurn = new AuthChurn(root, client("alice", cluster.members()))) {
      authChurn.awaitMore();
      behind.kill();
      authChurn.awaitMore();
      for (ClusterMember other : others) { // the log can be compacted only up to the durable state
        var maintenance = client("root", List.of(other)).maintenance();
        defragment(other.process(), () -> maintenance.defragment().join());
      }
      authChurn.awaitMore();
      behind.restart();
      authChurn.awaitMore();
      assertThat(leader.process().terminate()).isZero();
      authChurn.awaitMore();
      leader.restart();
      authChurn.awaitMore();
    }

    assertThat(Files.readString(behind.logFile())).contains("installed snapshot");
    assertConsistent();
    client("root", List.of(leader()))
        .maintenance()
        .moveLeader(status(behind).getHeader().getMemberId())
        .join();
    long lease = root.lease().grant(Duration.ofSeconds(1)).join().getID();
    root.kv().put(Put.of("leased", "v").lease(lease)).join();
    awaitDeletionOf("leased");
    assertConsistent();
  }

  /// Asserts that all members have the same state and grant Alice her permissions.
  private void assertConsistent() {
    List<String> stored = new ArrayList<>();
    for (ClusterMember member : cluster.members()) {
      client("alice", List.of(member)).kv().put("a/" + member.name(), "v").join();
    }
    for (ClusterMember member : cluster.members()) {
      AuthClient auth =
          client("root", List.of(member)).auth(); // responds once everything is applied
      stored.add(
          "revision %d, %s, %s, hash %08x"
              .formatted(
                  auth.status().join().getAuthRevision(),
                  auth.users().join().getUsersList(),
                  auth.roles().join().getRolesList(),
                  hashOf(member)));
    }
    assertThat(stored).allMatch(stored.getFirst()::equals);
  }

  /// Returns the hash of the member's entire state: keys, leases, users with their passwords, and
  /// roles.
  private static int hashOf(ClusterMember member) {
    Channel channel = member.channel();
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
        AuthGrpc.newBlockingStub(channel)
            .authenticate(
                AuthenticateRequest.newBuilder().setName("root").setPassword("root").build())
            .getToken());
    return member
        .maintenance()
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
        .hash(HashRequest.getDefaultInstance())
        .getHash();
  }

  private void awaitDeletionOf(String key) {
    await("the lease to expire").until(() -> root.kv().get(key).join().getCount() == 0);
  }

  /// Continuously changes users, roles and permissions, while Alice writes keys that she is only
  /// sometimes permitted to write.
  private static final class AuthChurn implements AutoCloseable {
    private static final int PROGRESS_REQUESTS = 50;
    private static final int NAMES = 20;
    private static final ByteString TOGGLED_KEY = ByteString.copyFromUtf8("b");

    private final AuthClient auth;
    private final RpcClient alice;
    private final AtomicInteger done = new AtomicInteger();
    private final CompletableFuture<Void> finished;
    private volatile boolean stopping;

    AuthChurn(RpcClient root, RpcClient alice) {
      this.auth = root.auth();
      this.alice = alice;
      this.finished =
          CompletableFuture.runAsync(this::run, task -> Thread.ofPlatform().start(task));
    }

    private void run() {
      for (int i = 0; !stopping; i++) {
        String name = "user" + i % NAMES;
        attempt(auth.addUser(name, "password " + i));
        attempt(auth.addRole(name));
        attempt(auth.grantPermission(name, permission(PREFIX, PREFIX_END)));
        attempt(auth.grantRole(name, name));
        attempt(auth.grantPermission("writer", permission(TOGGLED_KEY, ByteString.EMPTY)));
        attempt(alice.kv().put("b", "allowed " + i));
        attempt(auth.revokePermission("writer", TOGGLED_KEY, ByteString.EMPTY));
        attempt(alice.kv().put("b", "denied " + i));
        attempt(i % 2 == 0 ? auth.deleteUser(name) : auth.changePassword(name, "other " + i));
        attempt(i % 3 == 0 ? auth.deleteRole(name) : auth.revokeRole(name, name));
      }
    }

    /// Some requests are rejected because the user or role already exists or a member has just
    /// stopped.
    private void attempt(CompletableFuture<?> request) {
      try {
        request.join();
        done.incrementAndGet();
      } catch (CompletionException refused) {
        assertThat(refused).hasCauseInstanceOf(RpcException.class);
      }
    }

    /// Waits for some more requests to succeed.
    void awaitMore() {
      int target = done.get() + PROGRESS_REQUESTS;
      await("more auth changes").until(() -> done.get() >= target || finished.isDone());
      assertThat(finished).isNotDone();
    }

    @Override
    public void close() {
      stopping = true;
      finished.join();
    }
  }

  /// In etcd, a watch continues after its user loses read permission.
  @Test
  void userWatch_leaderKilledThenPermissionRevoked_isCanceledBeforeNextEvent() throws Exception {
    ClusterMember leader = leader();
    List<ClusterMember> others =
        cluster.members().stream().filter(member -> member != leader).toList();
    RecordingListener recordingListener = new RecordingListener();
    var watcher =
        client("alice", List.of(others.getFirst()))
            .watch()
            .watch(WatchSpec.prefix("a/"), recordingListener);
    var _ = watcher.created().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    root.kv().put("a/1", "v").join();
    assertThat(recordingListener.next()).isEqualTo("a/1");

    leader.kill();
    root.kv().get("a/1").join(); // completes once a new leader is elected
    root.kv().put("a/2", "v").join();
    assertThat(recordingListener.next()).isEqualTo("a/2");
    root.auth().revokePermission("writer", PREFIX, PREFIX_END).join();
    root.kv().put("a/3", "v").join();

    assertThat(recordingListener.next()).endsWith("desc = etcdserver: permission denied");
    assertThat(recordingListener.all).isEmpty();
  }

  /// Records the keys of the events, followed by the error that closed the watch.
  private static final class RecordingListener implements WatchObserver {
    final BlockingQueue<String> all = new LinkedBlockingQueue<>();

    @Override
    public void onEvents(List<Event> events) {
      events.forEach(event -> all.add(event.getKv().getKey().toStringUtf8()));
    }

    @Override
    public void onError(RpcException reason) {
      all.add(String.valueOf(reason.getMessage()));
    }

    String next() throws InterruptedException {
      return String.valueOf(all.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
    }
  }
}
