package io.kvorum.e2e.bounds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.admin.AdminProto;
import io.kvorum.proto.election.V3ElectionProto;
import io.kvorum.proto.etcd.RpcProto;
import io.kvorum.proto.lock.V3LockProto;
import io.kvorum.proto.membership.MembershipProto;
import io.kvorum.proto.standby.StandbyProto;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Drives every gRPC method at the limits of key size, value size and count, against three members
/// with the smallest supported heap. Then compacts, kills and restarts them. A request may be
/// rejected, but no member may exit (decision 9).
@Tag("full")
@Timeout(value = 40, unit = TimeUnit.MINUTES)
class LimitsIT {
  /// The launcher's options for a member with 512 MiB of memory. They include C2, which other tests
  /// leave out: the backups here add up to gigabytes, and only C2 has an intrinsic for SHA-256.
  private static final List<String> JVM_OPTIONS =
      List.of(
          "-XX:TieredStopAtLevel=4",
          "-Xms32m",
          "-Xmx" + LimitsClient.HEAP_MIB + "m",
          "-XX:NewSize=18m",
          "-XX:NewRatio=4",
          "-Xss512k",
          "-XX:+ExitOnOutOfMemoryError");

  /// The launcher makes glibc map every block of 1 MiB or more anew, and so every copy of a long
  /// key. The page faults double the time to open a database, whose manifest here has 400 MB of
  /// such keys. These settings reuse the blocks, and have no effect on the heap.
  private static final List<String> REUSE_NATIVE_MEMORY =
      List.of("env", "MALLOC_MMAP_THRESHOLD_=33554432", "MALLOC_TRIM_THRESHOLD_=134217728");

  @TempDir private Path directory;

  /// A key limit that lets a key fill a request, and the default one.
  @ParameterizedTest
  @ValueSource(ints = {1_400_000, 32 << 10})
  void smallestHeap_everyMethodAtItsLimits_noMemberExits(int maxKeyBytes) throws Exception {
    try (Cluster cluster = build(maxKeyBytes)) {
      start(cluster, cluster.members().getFirst());
      LimitsClient client = new LimitsClient(cluster, maxKeyBytes);
      KvLimits kv = new KvLimits(client);
      AdminLimits admin = new AdminLimits(client);

      // The state that members keep on the heap stays at its limit for the rest of the test.
      new AuthLimits(client).run();
      new LeaseLimits(client).run();
      kv.run();
      admin.run();
      new ClusterLimits(client, cluster).run();
      kv.compact();
      admin.purge();
      assertThat(cluster.members()).allMatch(ClusterMember::isRunning);
      ClusterMember leader = cluster.leader();
      cluster.members().forEach(ClusterMember::kill);
      start(cluster, leader);

      kv.verify();
      assertThat(cluster.members()).allMatch(ClusterMember::isRunning);
      assertThat(client.calledMethods()).containsAll(allMethods());
    }
  }

  /// The long election timeout lengthens the request timeout to 85 seconds. A command that deletes
  /// a heap's worth of the longest keys waits for many small memtables to be flushed.
  private Cluster build(int maxKeyBytes) throws IOException {
    List<String> command = new ArrayList<>(ServerKind.KVORUM.command());
    command.addAll(command.indexOf("-cp"), JVM_OPTIONS);
    command.addAll(0, REUSE_NATIVE_MEMORY);
    return Cluster.builder(directory)
        .command(command)
        .flags("--max-key-bytes=" + maxKeyBytes, "--election-timeout=40000", "--bcrypt-cost=4")
        .flags("--pre-vote=false")
        .build();
  }

  /// A split vote would cost the long election timeout. Only a member with pre-vote campaigns early
  /// (decision 6), so there is a single candidate.
  private static void start(Cluster cluster, ClusterMember candidate) throws IOException {
    candidate.start("--pre-vote=true");
    cluster.start();
  }

  private static List<String> allMethods() {
    return Stream.of(
            RpcProto.getDescriptor(),
            V3LockProto.getDescriptor(),
            V3ElectionProto.getDescriptor(),
            AdminProto.getDescriptor(),
            MembershipProto.getDescriptor(),
            StandbyProto.getDescriptor())
        .flatMap(file -> file.getServices().stream())
        .flatMap(service -> service.getMethods().stream())
        .map(method -> method.getService().getFullName() + "/" + method.getName())
        .toList();
  }
}
