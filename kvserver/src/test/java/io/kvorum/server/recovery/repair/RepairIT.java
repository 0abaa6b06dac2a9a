package io.kvorum.server.recovery.repair;

import static io.kvorum.server.RunningMember.bytes;
import static io.kvorum.server.RunningMember.eventually;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.StatusRuntimeException;
import io.kvorum.common.FileOperations;
import io.kvorum.mvcc.StoreCorruptor;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.membership.JoinRequest;
import io.kvorum.proto.membership.MembershipGrpc;
import io.kvorum.server.RunningMember;
import io.kvorum.server.ServerAdmin;
import io.kvorum.server.ServerHooks;
import io.kvorum.server.feature.Feature;
import io.kvorum.server.feature.MemberExtension;
import io.kvorum.server.health.ClusterMonitor;
import io.kvorum.server.health.ClusterReport;
import io.netty.channel.Channel;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Damages the stores of real members while a client writes (raft-S11).
@Tag("slow")
class RepairIT {
  /// Has no repetition, so that it survives compression.
  private static final String CANARY = "Qz7#kW2p!xR9vB4m";

  private static final String FORGERY = CANARY.replace('Q', 'P');

  private final Map<String, ClusterMonitor> monitors = new ConcurrentHashMap<>();
  private ClusterLoad load;
  private RunningMember a;
  private RunningMember b;
  private RunningMember c;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    Feature observer =
        _ ->
            member -> {
              monitors.put(member.config().identity().name(), member.health());
              return new MemberExtension() {};
            };
    List<RunningMember> members =
        RunningMember.cluster(
            directory,
            3,
            builder ->
                builder.features(List.of(observer)).set("divergence-check-interval", "200ms"));
    a = members.get(0);
    b = members.get(1);
    c = members.get(2);
    load = new ClusterLoad(members);
    b.becomeLeader();
    eventually(() -> b.put("canary", CANARY));
    load.assertConsistent();
  }

  @AfterEach
  void stop() {
    load.close();
    List.of(a, b, c).forEach(RunningMember::close);
  }

  /// Waits until the member serves again after exactly `count` repairs in this run.
  private static void awaitRepairs(RunningMember member, int count) {
    eventually(() ->
        assertThat(member.get("/metrics"))
            .contains(
                "kvorum_automatic_actions_total{action=\"store_repair\"} " + count,
                "kvorum_server_state{state=\"serving\"} 1"));
  }

  private static List<Path> files(Path directory, String pattern) throws IOException {
    try (Stream<Path> paths = Files.list(directory)) {
      return paths.filter(path -> path.getFileName().toString().matches(pattern)).toList();
    }
  }

  private static void flipBit(RunningMember member) throws IOException {
    for (Path table : files(member.database(), ".*\\.sst")) {
      Files.writeString(
          table, Files.readString(table, ISO_8859_1).replace(CANARY, FORGERY), ISO_8859_1);
    }
  }

  /// Stops the member once it has a large value, and returns the blob file that holds it. Only a
  /// verification or a read of the value finds damage there, whereas any write can read an SST
  /// file.
  private Path stopWithBlobFile(RunningMember member) throws IOException {
    b.put("large", new BigInteger(20_000, new Random(1)).toString());
    load.assertConsistent();
    member.stop();
    return files(member.database(), ".*\\.blob").getFirst();
  }

  private static void damage(Path blobFile) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(blobFile.toFile(), "rw")) {
      file.seek(file.length() / 2);
      file.writeLong(-1);
    }
  }

  /// Restarts the member with a wrong value and valid checksums.
  private static void forgeValue(RunningMember member) throws Exception {
    member.stop();
    assertThat(StoreCorruptor.replace(member.database(), CANARY, FORGERY)).isPositive();
    member.launch();
    member.server();
  }

  /// Commits a transaction that has no effect on a member with the forged value.
  private void applyDifferently() {
    TxnRequest txn =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(bytes("canary"))
                    .setTarget(Compare.CompareTarget.VALUE)
                    .setValue(bytes(CANARY)))
            .addSuccess(
                RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(bytes("seen"))))
            .build();
    eventually(() -> assertThat(c.kv().txn(txn).getSucceeded()).isTrue());
  }

  private static void reportDamage(RunningMember member) throws Exception {
    member.server().admin().store().fail(StorageException.corruption("bad block"));
  }

  @Test
  void flippedBit_read_memberRepairsItselfAndKeepsTheEvidence() throws Exception {
    a.stop();
    flipBit(a);
    a.launch();
    ServerAdmin admin = a.server().admin();

    eventually(() -> a.readAll(0));

    awaitRepairs(a, 1);
    load.assertConsistent();
    admin.readBarrier().get();
    Path record = files(a.file(""), "repaired-.*").getFirst();
    assertThat(record.resolve("reason")).content().contains("checksum mismatch");
    assertThat(record.resolve("db")).isNotEmptyDirectory();
  }

  @Test
  void databaseThatCannotBeOpened_started_isRepairedUnlessThatIsOff() throws Exception {
    a.stop();
    for (Path table : files(a.database(), ".*\\.sst")) {
      Files.writeString(table, "truncated");
    }
    a.launch(builder -> builder.set("auto-repair", "false"));
    assertThatThrownBy(a::server).hasMessageContaining("cannot open");
    a.launch();
    awaitRepairs(a, 1);

    a.stop();
    FileOperations.deleteTree(a.database());
    a.launch();

    awaitRepairs(a, 1);
    load.assertConsistent();
  }

  @Test
  void divergedFollowerAndThenLeader_outvoted_areRepaired() throws Exception {
    forgeValue(a);
    applyDifferently();
    awaitRepairs(a, 1);

    forgeValue(b);
    b.becomeLeader();
    applyDifferently();

    awaitRepairs(b, 1);
    load.assertConsistent();
    awaitRepairs(c, 0);
  }

  @Test
  void repeatedDamage_fourthTime_staysOutOfServiceUntilItIsRemoved() throws Exception {
    for (int repairs = 1; repairs <= RepairPolicy.MAX_REPAIRS; repairs++) {
      reportDamage(a);
      awaitRepairs(a, repairs);
    }
    long id = a.id();

    reportDamage(a);

    eventually(() -> assertThat(a.metric("kvorum_repair_limit_reached")).isEqualTo(1));
    a.stop();
    a.launch();
    eventually(() ->
        assertThat(a.getWithStatus("/readyz")).startsWith("503").contains("repaired 3 times"));
    assertThat(a.getWithStatus("/livez")).startsWith("200");
    assertThatThrownBy(() -> a.readAll(0)).hasMessageStartingWith("UNAVAILABLE");
    load.awaitWrites();
    eventually(() -> {
      ClusterReport cluster = requireNonNull(monitors.get("b")).reporter().collect().join();
      assertThat(cluster.quorum().failureTolerance()).isZero();
      assertThat(cluster.unreachable()).singleElement().matches(cluster::isRepairing);
    });
    eventually(() -> {
      try {
        var _ =
            ClusterGrpc.newBlockingStub(b.channel())
                .memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
      } catch (StatusRuntimeException _) {
        // The others have not been connected for long enough, or it has been removed.
      }
      assertThat(a.embedded().exitCodes()).containsExactly(0);
    });
  }

  @Test
  void repairingMember_replacedWhileUnreachable_takesOverItsSuccessor() throws Exception {
    AtomicBoolean isIsolated = new AtomicBoolean();
    ServerHooks partition =
        new ServerHooks() {
          @Override
          public void onPeerChannel(Channel channel) {
            if (isIsolated.get()) {
              var _ = channel.close();
            }
          }
        };
    a.stop();
    a.launch(builder -> builder.set("auto-replace", "true").hooks(partition));
    long id = a.id();
    JoinRequest request =
        JoinRequest.newBuilder().setReplacedId(id).addPeerUrls(a.embedded().peerUrl()).build();
    isIsolated.set(true);
    reportDamage(a);
    eventually(() -> MembershipGrpc.newBlockingStub(b.channel()).join(request));

    isIsolated.set(false);

    eventually(() -> assertThat(a.id()).isNotEqualTo(id));
    assertThat(a.file("stale-1").resolve("damaged")).isDirectory();
    assertThat(a.embedded().exitCodes()).isEmpty();
  }

  @Test
  void twoDamagedMembers_waiting_sayWhyUntilTheOperatorConfirmsOne() throws Exception {
    b.stop();
    Files.createDirectory(b.file("damaged"));
    reportDamage(a);
    b.launch();

    for (RunningMember member : List.of(a, b)) {
      eventually(() ->
          assertThat(member.getWithStatus("/readyz"))
              .contains("too many voters are down or damaged"));
    }
    b.stop();
    FileOperations.deleteTree(b.file("damaged"));
    b.launch();

    awaitRepairs(a, 1);
    load.assertConsistent();
  }

  @Test
  void sourceWithADamagedBlob_asked_keepsTheQuorumAndIsRepairedNext() throws Exception {
    // A damaged member asks its peers in the order of their IDs.
    boolean isBFirst = Long.compareUnsigned(b.id(), c.id()) < 0;
    RunningMember source = isBFirst ? b : c;
    Path blobFile = stopWithBlobFile(source);
    source.launch();
    source.server();
    damage(blobFile);
    load.awaitWrites();
    awaitRepairs(source, 0);

    reportDamage(a);

    awaitRepairs(a, 1);
    awaitRepairs(source, 1);
    load.assertConsistent();
  }

  @Test
  void blobDamagedWhileAPeerIsDown_scrubbed_keepsTheQuorumUntilThePeerReturns() throws Exception {
    Path blobFile = stopWithBlobFile(a);
    a.launch(builder -> builder.set("scrub-interval", "500ms"));
    a.server();
    c.stop();

    damage(blobFile);

    eventually(() -> assertThat(a.metric("kvorum_store_damaged")).isEqualTo(1));
    // The confirmation takes several ticks, on each of which the member could have stopped.
    load.awaitWrites();
    double index = (double) a.server().admin().status().appliedIndex();
    eventually(() -> assertThat(a.metric("kvorum_state_confirmed_index")).isGreaterThan(index));
    c.launch();
    awaitRepairs(a, 1);
    load.assertConsistent();
  }

  @Test
  void sourcesWithAlteredData_asked_sendNothing() throws Exception {
    forgeValue(b);
    forgeValue(c);

    reportDamage(a);

    eventually(
        () -> assertThat(a.getWithStatus("/readyz")).matches("(?s)503.*(has been altered.*){2}"));
    assertThat(files(a.file(""), "repaired-.*")).isEmpty();
  }
}
