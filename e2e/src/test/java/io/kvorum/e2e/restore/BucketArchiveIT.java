package io.kvorum.e2e.restore;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.S3Server;
import io.kvorum.e2e.Seeds;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.Tmpfs;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.e2e.proxy.TcpProxy;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Archives real clusters to a real S3 server, encrypted, and restores them with the command line.
///
/// `-Dkvorum.restores` sets the number of random revisions that are restored.
@Tag("full")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class BucketArchiveIT {
  private static final OptionalProgram AGE = OptionalProgram.onPath("age", "install age");
  private static final OptionalProgram ZSTD = OptionalProgram.onPath("zstd", "install zstd");
  private static final OptionalProgram AGE_KEYGEN =
      OptionalProgram.onPath("age-keygen", "install age");
  private static final String ARCHIVE = "s3://" + S3Server.BUCKET + "/prod";
  private static final ByteString ALL = ByteString.copyFrom(new byte[] {0});

  @TempDir private Path directory;
  private final List<AutoCloseable> opened = new ArrayList<>();
  private Path identity;
  private S3Server s3;

  private record Result(int exitCode, String output) {}

  @BeforeEach
  void startS3() throws IOException {
    identity = newIdentity("key.txt");
    s3 = new S3Server(S3Server.PROGRAM.require(), directory.resolve("s3"));
    opened.add(s3);
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : opened.reversed()) {
      each.close();
    }
  }

  private Path newIdentity(String name) throws IOException {
    Processes.run(AGE_KEYGEN.require().toString(), "-o", directory.resolve(name).toString());
    return directory.resolve(name);
  }

  private Cluster start(int size, String archive, String... flags) throws IOException {
    String recipient =
        Processes.run(AGE_KEYGEN.require().toString(), "-y", identity.toString()).strip();
    Cluster cluster =
        Cluster.builder(directory.resolve("cluster"))
            .size(size)
            .command(s3.withEnvironment(ServerKind.KVORUM.command()))
            .flags(
                Stream.concat(
                        Stream.of("--archive=" + archive, "--archive-recipients=" + recipient),
                        Stream.of(flags))
                    .toList())
            .start();
    opened.add(cluster);
    await("the first base")
        .until(() -> cluster.leader().process().metric("kvorum_backup_last_size_bytes") > 0);
    return cluster;
  }

  private Result run(List<String> program, Object... arguments) throws Exception {
    List<String> command = s3.withEnvironment(program);
    Stream.of(arguments).map(String::valueOf).forEach(command::add);
    Process process = Processes.start(new ProcessBuilder(command).redirectErrorStream(true));
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new Result(process.waitFor(), output);
  }

  private Result snapshot(Object... arguments) throws Exception {
    List<String> program = ServerKind.snapshotCommand();
    return run(program, arguments);
  }

  @CanIgnoreReturnValue
  private static String succeeded(Result result) {
    assertThat(result.exitCode()).as(result.output()).isZero();
    return result.output();
  }

  private static String failed(Result result) {
    assertThat(result.exitCode()).as(result.output()).isNotZero();
    return result.output();
  }

  private static ByteString bytes(Object text) {
    return ByteString.copyFromUtf8(text.toString());
  }

  private static long put(ClusterMember member, String key, ByteString value) {
    return member
        .kv()
        .put(PutRequest.newBuilder().setKey(bytes(key)).setValue(value).build())
        .getHeader()
        .getRevision();
  }

  private static RangeResponse readAll(KVGrpc.KVBlockingStub kv) {
    return kv.range(RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).build());
  }

  private static double ageSeconds(Cluster cluster) throws Exception {
    return cluster.leader().process().metric("kvorum_archive_age_seconds");
  }

  private static void awaitArchived(Cluster cluster) {
    long start = System.nanoTime();
    await("the archive").until(() -> (System.nanoTime() - start) / 1e9 > 1 + ageSeconds(cluster));
  }

  @Test
  void everyDiskIsLostUnderLoad_restored_hasWhatTheMetricPromised() throws Exception {
    Cluster cluster = start(3, ARCHIVE);
    ClusterMember leader = cluster.leader();
    succeeded(
        run(
            ServerKind.ctlCommand(),
            "--endpoints=" + leader.endpoint(),
            "user",
            "add",
            "alice:secret"));
    long lease =
        LeaseGrpc.newBlockingStub(leader.channel())
            .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(3600).build())
            .getID();
    List<Long> acknowledged = Collections.synchronizedList(new ArrayList<>());
    var load =
        CompletableFuture.runAsync(
            () -> {
              while (true) {
                var _ = put(leader, "key/%08d".formatted(acknowledged.size()), bytes("v"));
                acknowledged.add(System.nanoTime());
              }
            },
            Thread.ofPlatform()::start);
    await("load").until(() -> acknowledged.size() > 1000);
    Thread.sleep(new SplittableRandom(Seeds.current()).nextInt(1000));
    long promised =
        System.nanoTime() - (long) (1e9 * ageSeconds(cluster)) - Duration.ofMillis(50).toNanos();
    cluster.members().forEach(ClusterMember::kill);
    assertThat(load).failsWithin(Duration.ofMinutes(1));
    for (ClusterMember member : cluster.members()) {
      assertThat(member.logFile())
          .content()
          .doesNotContain(S3Server.ACCESS_KEY, S3Server.SECRET_KEY);
      member.wipe();
    }
    leader.start();
    assertThat(leader.process().awaitExit(Duration.ofMinutes(1))).isEqualTo(1);
    assertThat(leader.logFile()).content().contains("the backups in " + ARCHIVE);

    String incarnation =
        succeeded(snapshot("list", ARCHIVE)).replaceAll("(?s).*?([0-9a-f]{16}).*", "$1");
    String advice = failed(restore(cluster, leader, "--bump-revision=1000000000"));
    String point = advice.replaceAll("(?s).*--to-revision ([\\d+]+).*", "--to-revision=$1");
    for (ClusterMember member : cluster.members()) {
      succeeded(restore(cluster, member, point));
    }
    cluster.start();

    RangeResponse restored = readAll(cluster.leader().kv());
    int count = restored.getKvsCount();
    assertThat(restored.getHeader().getRevision()).isGreaterThan(1_000_000_000);
    assertThat(restored.getKvs(count - 1).getKey())
        .isEqualTo(bytes("key/%08d".formatted(count - 1)));
    assertThat(acknowledged.stream().skip(count)).allMatch(nanos -> nanos > promised);
    System.out.printf(
        "lost %d ms of writes%n",
        (acknowledged.getLast() - acknowledged.get(Math.min(count, acknowledged.size() - 1)))
            / 1_000_000);
    assertThat(
            succeeded(
                run(ServerKind.ctlCommand(), "--endpoints=" + leader.endpoint(), "user", "list")))
        .contains("alice");
    assertThat(
            LeaseGrpc.newBlockingStub(leader.channel())
                .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(lease).build())
                .getGrantedTTL())
        .isEqualTo(3600);
    await("the new incarnation's base")
        .until(() -> cluster.leader().process().metric("kvorum_backup_last_size_bytes") > 0);
    assertThat(failed(snapshot("verify", ARCHIVE, "--identity", identity)))
        .contains("--incarnation");
    succeeded(
        snapshot(
            "restore",
            ARCHIVE,
            "--incarnation",
            incarnation,
            "--identity",
            identity,
            "--data-dir",
            directory.resolve("again/default.etcd")));
    try (ServerProcess again = ServerProcess.kvorum(directory.resolve("again"));
        RpcClient client = RpcClient.of(again.endpoint())) {
      assertThat(client.kv().get("key").join().getHeader().getRevision())
          .isGreaterThan(readAll(cluster.leader().kv()).getHeader().getRevision());
    }
  }

  private Result restore(Cluster cluster, ClusterMember member, String option) throws Exception {
    return snapshot(
        "restore",
        ARCHIVE,
        option,
        "--identity",
        identity,
        "--name",
        member.name(),
        "--data-dir",
        member.dataDirectory(),
        Cluster.initialClusterFlag(cluster.members()),
        "--initial-advertise-peer-urls",
        member.peerUrl());
  }

  @Test
  void compactionsElectionsAndOutages_randomRevisionsRestored_equalTheModel() throws Exception {
    SplittableRandom random = new SplittableRandom(Seeds.current());
    Cluster cluster =
        start(
            3,
            ARCHIVE,
            "--archive-interval=100ms",
            "--archive-base-interval=5s",
            "--archive-keep=1000");
    Map<Long, Map<ByteString, KeyValue>> model = new HashMap<>();
    Map<ByteString, KeyValue> keys = new HashMap<>();
    long revision = 1;
    for (int round = 0; round < 6; round++) {
      ClusterMember leader = cluster.leader();
      if (round % 3 == 1) {
        s3.proxy().refuseConnections();
        s3.proxy().reset();
      }
      for (int i = 0; i < 150; i++) {
        ByteString key = bytes("key" + random.nextInt(30));
        KeyValue old = keys.remove(key);
        revision++;
        if (old != null && random.nextInt(4) == 0) {
          var _ = leader.kv().deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build());
        } else {
          KeyValue.Builder next =
              old == null
                  ? KeyValue.newBuilder().setKey(key).setCreateRevision(revision)
                  : old.toBuilder();
          keys.put(
              key,
              next.setValue(bytes(random.nextLong()))
                  .setModRevision(revision)
                  .setVersion(next.getVersion() + 1)
                  .build());
          assertThat(put(leader, key.toStringUtf8(), next.getValue())).isEqualTo(revision);
        }
        model.put(revision, Map.copyOf(keys));
      }
      var _ =
          leader
              .kv()
              .compact(
                  CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
      if (round % 3 == 1) {
        await("a failure").until(() -> leader.process().metric("kvorum_backup_failures_total") > 0);
      }
      cluster.transferLeadership(cluster.followers().get(random.nextInt(2)));
      s3.proxy().heal();
    }
    awaitArchived(cluster);
    cluster.stop();

    assertThat(succeeded(snapshot("list", ARCHIVE)))
        .contains(", encrypted", " to " + revision + " (")
        .containsOnlyOnce("You can restore revision ");
    for (int i = Integer.getInteger("kvorum.restores", 10); i > 0; i--) {
      long point = random.nextLong(2, revision + 1);
      try (Cluster restored = Cluster.builder(directory.resolve("restored" + i)).size(1).build()) {
        succeeded(restore(restored, restored.member(0), "--to-revision=" + point));
        restored.start();
        assertThat(readAll(restored.member(0).kv()).getKvsList())
            .as("revision %d", point)
            .containsExactlyInAnyOrderElementsOf(model.getOrDefault(point, Map.of()).values());
        restored.member(0).wipe();
      }
    }
  }

  @Test
  void baseLargerThanAPart_bucketHangs_writesGoOnAndItIsRestorable() throws Exception {
    Cluster cluster =
        start(1, ARCHIVE, "--archive-base-interval=3s", "--archive-keep=1", "--archive-min-age=0");
    ClusterMember member = cluster.member(0);
    s3.proxy().block(TcpProxy.Direction.FORWARD);
    long revision = 0;
    Random random = new Random(1); // bases are compressed
    byte[] value = new byte[1 << 20];
    for (int i = 0; i < 40; i++) {
      random.nextBytes(value);
      revision = put(member, "big" + i, ByteString.copyFrom(value));
    }
    await("the lag").until(() -> ageSeconds(cluster) > 3);
    s3.proxy().heal();
    s3.proxy().reset();
    await("a large base")
        .until(() -> member.process().metric("kvorum_backup_last_size_bytes") > 40 << 20);
    awaitArchived(cluster);
    assertThat(
            run(ServerKind.ctlCommand(), "--endpoints=" + member.endpoint(), "doctor", "-w", "json")
                .output())
        .contains("A restore would lose");
    cluster.stop();

    assertThat(succeeded(snapshot("verify", ARCHIVE, "--identity", identity)))
        .contains("Revision " + revision + " can be restored");
  }

  @Test
  void encryptedDirectory_opensWithStockToolsAndTheRightKeyOnly() throws Exception {
    Path archive = directory.resolve("archive");
    Cluster cluster = start(1, archive.toString());
    ClusterMember member = cluster.member(0);
    long good = put(member, "app/config", bytes("confidential"));
    Thread.sleep(20);
    Instant beforeTheMistake = Instant.now();
    Thread.sleep(20);
    long bad = put(member, "app/config", bytes("mistake"));
    awaitArchived(cluster);
    List<Path> objects;
    try (Stream<Path> files = Files.walk(archive)) {
      objects = files.filter(Files::isRegularFile).sorted().toList();
    }

    assertThat(objects)
        .allSatisfy(file ->
            assertThat(file)
                .content(StandardCharsets.ISO_8859_1)
                .startsWith("age-encryption.org/v1")
                .doesNotContain("confidential", "app/config"));
    Path base = directory.resolve("base.db");
    Processes.run(
        AGE.require().toString(),
        "-d",
        "-i",
        identity.toString(),
        "-o",
        base + ".zst",
        objects.getFirst().toString());
    Processes.run(ZSTD.require().toString(), "--decompress", base + ".zst");
    succeeded(snapshot("status", base));
    assertThat(objects.getLast().toString()).matches(".*\\.pb\\.zst\\.\\w{8}\\.age");

    Path data = directory.resolve("restored");
    assertThat(failed(snapshot("restore", archive, "--data-dir", data))).contains("--identity");
    assertThat(
            failed(
                snapshot(
                    "restore",
                    archive,
                    "--data-dir",
                    data,
                    "--identity",
                    newIdentity("wrong.txt"))))
        .contains("not encrypted to any key in");
    assertThat(data)
        .satisfiesAnyOf(
            it -> assertThat(it).doesNotExist(), it -> assertThat(it).isEmptyDirectory());

    Path plain = directory.resolve("plain.db");
    succeeded(
        snapshot(
            "restore",
            archive,
            "--identity",
            directory.resolve("wrong.txt"),
            "--identity",
            identity,
            "--identity",
            directory.resolve("wrong.txt"),
            "--to-time",
            beforeTheMistake,
            "--output",
            plain));
    assertThat(
            Processes.run(
                OptionalProgram.ETCDUTL.require().toString(),
                "snapshot",
                "status",
                plain.toString(),
                "-w",
                "json"))
        .contains("\"revision\":" + good);

    var _ = member.kv().compact(CompactionRequest.newBuilder().setRevision(bad).build());
    List<String> ctl = ServerKind.ctlCommand();
    ctl.add("--endpoints=" + member.endpoint());
    assertThat(
            succeeded(
                run(ctl, "history", "app/config", "--backup", archive, "--identity", identity)))
        .contains("confidential", "mistake");
    succeeded(
        run(
            ctl,
            "rollback",
            "app/config",
            "--to",
            beforeTheMistake,
            "--yes",
            "--backup",
            archive,
            "--identity",
            identity));
    assertThat(readAll(member.kv()).getKvs(0).getValue()).isEqualTo(bytes("confidential"));
  }

  @Test
  void stoppedWithinTheInterval_archive_hasTheLastWrite() throws Exception {
    Cluster cluster = start(1, ARCHIVE, "--archive-interval=10m");
    long revision = put(cluster.member(0), "key", bytes("v"));

    cluster.stop();

    assertThat(succeeded(snapshot("list", ARCHIVE))).contains(" to " + revision + " (");
  }

  @Test
  void allMembersStopAtOnceUnderLoad_archive_hasEveryAcknowledgedWrite() throws Exception {
    Cluster cluster = start(3, ARCHIVE, "--archive-interval=10m");
    AtomicLong acknowledged = new AtomicLong();
    for (ClusterMember member : cluster.members()) {
      var _ =
          CompletableFuture.runAsync(
              () -> {
                while (true) {
                  acknowledged.accumulateAndGet(put(member, "key", bytes("v")), Math::max);
                }
              },
              Thread.ofVirtual()::start);
    }
    await("load").until(() -> acknowledged.get() > 300);

    cluster
        .members()
        .forEach(it -> ProcessHandle.of(it.process().pid()).ifPresent(ProcessHandle::destroy));
    cluster.stop();

    succeeded(snapshot("verify", ARCHIVE, "--identity", identity, "--to-revision", acknowledged));
  }

  @Test
  void leaderWithoutAnArchive_doctorAndMetrics_reportIt() throws Exception {
    Cluster cluster = start(3, ARCHIVE);
    ClusterMember member = cluster.followers().getFirst();

    member.removeFlag("--archive");
    member.restart();
    cluster.transferLeadership(member);

    assertThat(
            failed(
                run(
                    ServerKind.ctlCommand(),
                    "--endpoints=" + member.endpoint(),
                    "doctor",
                    "-w",
                    "json")))
        .contains("disagree about --archive: unset on " + member.name());
    assertThat(member.process().metric("kvorum_cluster_settings_mismatch")).isPositive();
  }

  @Test
  void directoryRunsOutOfSpace_baseFails_noneIsDeleted() throws Exception {
    Path archive = Files.createDirectory(directory.resolve("archive"));
    opened.add(Tmpfs.mount(archive, 270));
    ClusterMember member =
        start(1, archive.toString(), "--archive-base-interval=1s", "--archive-min-age=0").member(0);

    byte[] value = new byte[1 << 20];
    new Random(1).nextBytes(value); // bases are compressed
    var _ = put(member, "key", ByteString.copyFrom(value));

    await("a failure").until(() -> member.countLogLines("failed to write to the archive") > 0);
    assertThat(succeeded(snapshot("list", archive))).contains("restore revision 1 (");
  }

  @Test
  void unarchivedHistory_purged_isKeptUnlessAGapIsAllowed() throws Exception {
    ClusterMember member = start(1, ARCHIVE, "--archive-interval=10m").member(0);
    var _ = put(member, "key", bytes("v"));
    List<String> purge = ServerKind.ctlCommand();
    purge.addAll(List.of("--endpoints=" + member.endpoint(), "purge", "0s", "--yes"));

    assertThat(failed(run(purge))).contains("nothing was purged");
    succeeded(run(purge, "--allow-archive-gap"));
  }

  @Test
  void credentialsInTheUrl_orAPrivateKeyAsRecipient_areRejectedWithoutBeingLogged()
      throws Exception {
    List<String> server = ServerKind.KVORUM.command();
    String data = "--data-dir=" + directory.resolve("data");
    String key = Files.readAllLines(identity).getLast();

    assertThat(failed(run(server, data, "--archive=s3://name:hunter2@backups/prod")))
        .contains("s3://bucket/prefix")
        .doesNotContain("hunter2");
    assertThat(failed(run(server, data, "--archive=" + ARCHIVE, "--archive-recipients=" + key)))
        .contains("not a public age key")
        .doesNotContain(key);
  }
}
