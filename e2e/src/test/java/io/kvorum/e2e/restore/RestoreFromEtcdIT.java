package io.kvorum.e2e.restore;

import static io.kvorum.common.PortReservations.loopbackPort;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.Seeds;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthUserGetRequest;
import io.kvorum.proto.etcd.AuthUserListRequest;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseLeasesRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Fills etcd with random changes, restores its backup into three members, and compares the cluster
/// with etcd: ranges at all retained revisions, watches, leases and users.
///
/// `-Dkvorum.changes` sets the number of changes, and `-Dkvorum.requests` the number of ranges.
@Tag("full")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class RestoreFromEtcdIT {
  private static final int MEMBERS = 3;
  private static final int KILLS = 6;
  private static final ByteString ALL = ByteString.copyFrom(new byte[] {0});

  private final long seed = Seeds.current();

  @Test
  void currentEtcd_restoredIntoThreeMembers_responsesMatch(@TempDir Path directory)
      throws Exception {
    Path etcd = OptionalProgram.ETCD.require();
    compare(etcd, directory, Integer.getInteger("kvorum.changes", 5_000));
  }

  @Test
  void oldEtcd_restoredIntoThreeMembers_responsesMatch(@TempDir Path directory) throws Exception {
    Path etcd = OptionalProgram.ETCD_3_4.require();
    compare(etcd, directory, Integer.getInteger("kvorum.changes", 5_000));
  }

  private void compare(Path etcd, Path directory, int changes) throws Exception {
    Path etcdctl = OptionalProgram.ETCDCTL.require();
    Path file = directory.resolve("backup");
    List<AutoCloseable> opened = new ArrayList<>();
    try {
      ServerProcess source =
          ServerProcess.start(
              List.of(etcd.toString()), Files.createDirectory(directory.resolve("source")));
      opened.add(source);
      Channel original = channel(source, opened);
      RandomChanges random = new RandomChanges(original, seed);
      random.apply(changes);
      Processes.run(
          List.of(
              etcdctl.toString(),
              "--endpoints=" + source.endpoint(),
              "snapshot",
              "save",
              file.toString()));
      killRestores(file, directory);
      List<Channel> restored = restore(file, directory, opened);
      assertSameKeys(original, restored, random);
      assertThat(events(restored.getFirst(), random.compacted() + 1))
          .isEqualTo(events(original, random.compacted() + 1));
      assertSameLeases(original, restored.getLast());
      assertSameUsers(original, restored.getLast());
    } finally {
      for (AutoCloseable each : opened.reversed()) {
        each.close();
      }
    }
  }

  /// Kills restores at random points. The leftovers must never start as a member, and the next
  /// restore must remove them.
  private void killRestores(Path file, Path directory) throws Exception {
    SplittableRandom random = new SplittableRandom(seed + 2);
    Path data = directory.resolve("killed");
    Path output = Files.createDirectory(directory.resolve("killed-output"));
    List<String> command = ServerKind.snapshotCommand("restore");
    command.addAll(List.of(file.toString(), "--data-dir=" + data, "--bump-revision=0"));
    for (int i = 0; i < KILLS; i++) {
      Process restore = new ProcessBuilder(command).inheritIO().start();
      boolean hasExited = restore.waitFor(random.nextInt(2_000), TimeUnit.MILLISECONDS);
      restore.destroyForcibly().waitFor();
      if (hasExited || Files.exists(data.resolve("member"))) {
        Directories.delete(data);
      } else if (Files.exists(data.resolve("restoring"))) {
        int port = loopbackPort();
        List<String> flags =
            List.of(
                "--data-dir=" + data,
                "--listen-client-urls=http://127.0.0.1:" + port,
                "--advertise-client-urls=http://127.0.0.1:" + port,
                "--listen-peer-urls=http://127.0.0.1:" + loopbackPort());
        try (ServerProcess server =
            ServerProcess.spawn(ServerKind.KVORUM, output, Map.of(), port, flags)) {
          assertThat(server.awaitExit(Duration.ofMinutes(1))).isEqualTo(1);
          assertThat(server.logFile()).content().contains("a restore was interrupted");
        }
      }
    }
    Processes.run(command);
    assertThat(data.resolve("member")).isDirectory();
    assertThat(data.resolve("restoring")).doesNotExist();
  }

  private static Channel channel(ServerProcess server, List<AutoCloseable> opened) {
    ManagedChannel channel =
        Grpc.newChannelBuilder(server.endpoint(), InsecureChannelCredentials.create())
            .maxInboundMessageSize(256 << 20)
            .build();
    opened.add(channel::shutdownNow);
    return channel;
  }

  /// Restores each member in turn and starts them.
  private static List<Channel> restore(Path file, Path directory, List<AutoCloseable> opened)
      throws Exception {
    Cluster cluster = Cluster.builder(directory).size(MEMBERS).stableLeader().build();
    opened.add(cluster);
    for (ClusterMember member : cluster.members()) {
      List<String> command = ServerKind.snapshotCommand("restore");
      command.add(file.toString());
      command.add("--bump-revision=0");
      command.addAll(
          List.of(
              "--name=" + member.name(),
              "--data-dir=" + member.dataDirectory(),
              "--initial-advertise-peer-urls=" + member.peerUrl(),
              Cluster.initialClusterFlag(cluster.members())));
      Processes.run(command);
    }
    return cluster.start().members().stream().map(ClusterMember::channel).toList();
  }

  private void assertSameKeys(Channel original, List<Channel> restored, RandomChanges random) {
    long currentRevision =
        range(original, RangeRequest.newBuilder().setKey(ALL)).getHeader().getRevision();
    for (Channel member : restored) {
      assertThat(range(member, RangeRequest.newBuilder().setKey(ALL)).getHeader().getRevision())
          .isEqualTo(currentRevision);
    }
    assertThat(restored.stream().map(RestoreFromEtcdIT::hash).distinct()).hasSize(1);
    SplittableRandom choice = new SplittableRandom(seed + 1);
    for (int i = 0; i < Integer.getInteger("kvorum.requests", 3_000); i++) {
      RangeRequest.Builder request =
          RangeRequest.newBuilder()
              .setKey(random.anyKey())
              .setRevision(choice.nextLong(Math.max(1, random.compacted()), currentRevision + 1));
      switch (choice.nextInt(4)) {
        case 0 -> {}
        case 1 -> request.setRangeEnd(random.anyKey()).setLimit(choice.nextInt(50));
        case 2 -> request.setRangeEnd(ALL).setCountOnly(true);
        default -> request.setRangeEnd(ALL).setLimit(20).setSerializable(true);
      }
      Channel member = restored.get(choice.nextInt(MEMBERS));
      assertThat(range(member, request).toBuilder().clearHeader().build())
          .as("seed %d: %s", seed, request)
          .isEqualTo(range(original, request).toBuilder().clearHeader().build());
    }
  }

  private static RangeResponse range(Channel server, RangeRequest.Builder request) {
    return KVGrpc.newBlockingStub(server).range(request.build());
  }

  private static int hash(Channel member) {
    return MaintenanceGrpc.newBlockingStub(member)
        .hashKV(HashKVRequest.getDefaultInstance())
        .getHash();
  }

  /// Returns all events from a revision on, with their previous key-values.
  private static List<Event> events(Channel server, long from) throws Exception {
    long currentRevision =
        range(server, RangeRequest.newBuilder().setKey(ALL)).getHeader().getRevision();
    List<Event> events = new ArrayList<>();
    CompletableFuture<List<Event>> all = new CompletableFuture<>();
    StreamObserver<WatchRequest> watch =
        WatchGrpc.newStub(server)
            .watch(
                new StreamObserver<>() {
                  @Override
                  public void onNext(WatchResponse response) {
                    events.addAll(response.getEventsList());
                    if (response.getCanceled()) {
                      all.completeExceptionally(new AssertionError(response.toString()));
                    } else if (!events.isEmpty()
                        && events.getLast().getKv().getModRevision() == currentRevision) {
                      all.complete(List.copyOf(events));
                    }
                  }

                  @Override
                  public void onError(Throwable failure) {
                    all.completeExceptionally(failure);
                  }

                  @Override
                  public void onCompleted() {}
                });
    watch.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(ALL)
                    .setRangeEnd(ALL)
                    .setStartRevision(from)
                    .setPrevKv(true))
            .build());
    try {
      return all.get(2, TimeUnit.MINUTES);
    } finally {
      watch.onCompleted();
    }
  }

  private static void assertSameLeases(Channel original, Channel restored) {
    var leases =
        LeaseGrpc.newBlockingStub(original)
            .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
            .getLeasesList();
    assertThat(leases).isNotEmpty();
    assertThat(
            LeaseGrpc.newBlockingStub(restored)
                .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
                .getLeasesList())
        .containsExactlyInAnyOrderElementsOf(leases);
    for (var lease : leases) {
      LeaseTimeToLiveResponse expected = lease(original, lease.getID());
      LeaseTimeToLiveResponse found = lease(restored, lease.getID());
      assertThat(found.getGrantedTTL()).isEqualTo(expected.getGrantedTTL());
      assertThat(found.getKeysList()).containsExactlyInAnyOrderElementsOf(expected.getKeysList());
    }
  }

  private static LeaseTimeToLiveResponse lease(Channel server, long id) {
    return LeaseGrpc.newBlockingStub(server)
        .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
  }

  private static void assertSameUsers(Channel original, Channel restored) {
    for (String user : List.of("reader", "writer")) {
      assertThat(roles(restored, user)).containsExactly(user).isEqualTo(roles(original, user));
    }
    assertThat(
            AuthGrpc.newBlockingStub(restored)
                .userList(AuthUserListRequest.getDefaultInstance())
                .getUsersList())
        .containsExactlyInAnyOrder("reader", "writer");
  }

  private static List<String> roles(Channel server, String user) {
    return AuthGrpc.newBlockingStub(server)
        .userGet(AuthUserGetRequest.newBuilder().setName(user).build())
        .getRolesList();
  }
}
