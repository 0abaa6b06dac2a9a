package io.kvorum.server;

import static io.kvorum.server.RunningMember.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.mvcc.StoreCorruptor;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DefragmentRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests what the divergence check and the scrub find (decision 19). Repair is disabled, so a
/// finding shows as an alarm or a failure.
@Tag("slow")
class DivergenceIT {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  @TempDir private Path directory;

  private final List<RunningMember> members = new ArrayList<>();
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  @AfterEach
  void stop() {
    threads.shutdownNow();
    members.forEach(RunningMember::close);
  }

  @Test
  void idleCluster_lastEntryAppliedDifferently_namesTheMemberWithinAMinute() throws Exception {
    RunningMember wrong = startWithAlteredValue(3, UnaryOperator.identity());

    applyDifferently();

    assertThat(awaitAlarms()).containsExactly(corrupt(wrong.id()));
  }

  @Test
  void busyCluster_oneEntryAppliedDifferently_namesTheMemberWithinAMinute() throws Exception {
    RunningMember wrong = startWithAlteredValue(3, UnaryOperator.identity());
    for (int writer = 0; writer < 8; writer++) {
      String key = "load/" + writer;
      var _ = threads.submit(() -> putUntilRejected(key));
    }
    await().atMost(MINUTE).until(() -> wrong.status().getRaftAppliedIndex() > 200);

    applyDifferently();

    assertThat(awaitAlarms()).containsExactly(corrupt(wrong.id()));
  }

  @Test
  void twoVoters_entryAppliedDifferently_alarmNamesNeither() throws Exception {
    startWithAlteredValue(2, builder -> builder.set("divergence-check-interval", "100ms"));

    applyDifferently();

    assertThat(awaitAlarms()).containsExactly(corrupt(0));
  }

  @Test
  void alteredValue_neverRead_isFoundByTheScrub() throws Exception {
    RunningMember wrong = startWithAlteredValue(3, DivergenceIT::frequent);

    assertThat(awaitAlarms()).containsExactly(corrupt(wrong.id()));
  }

  @Test
  void onlyMembersLogDamaged_scrubbed_reportsItAndKeepsServing() throws Exception {
    start(1, DivergenceIT::frequent);
    Path segment;
    try (Stream<Path> files = Files.list(members.getFirst().file("wal"))) {
      segment = files.filter(file -> file.toFile().length() > 0).sorted().findFirst().orElseThrow();
    }

    try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
      file.seek(512);
      file.writeInt(-1);
    }

    await().atMost(MINUTE).until(() -> members.getFirst().metric("kvorum_store_damaged") == 1);
    put("key", "value");
    assertThat(failures).isEmpty();
  }

  @Test
  void healthyMembers_compactedDefragmentedAndCaughtUp_areConfirmedAndScrubbed() throws Exception {
    start(
        3,
        builder ->
            frequent(builder).set("snapshot-count", "10").set("snapshot-catchup-entries", "1"));
    RunningMember first = members.getFirst();
    RunningMember lagging = members.getLast();
    lagging.stop();
    for (int i = 1; i <= 100; i++) {
      var _ =
          LeaseGrpc.newBlockingStub(first.channel())
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(i).setTTL(i).build());
      put("key/" + i % 7, "v".repeat(50 * i));
    }
    var _ = first.kv().compact(CompactionRequest.newBuilder().setRevision(60).build());
    var _ =
        MaintenanceGrpc.newBlockingStub(first.channel())
            .defragment(DefragmentRequest.getDefaultInstance());

    lagging.launch();
    lagging.server();

    long index = first.status().getRaftAppliedIndex();
    double nowSeconds = System.currentTimeMillis() / 1e3;
    for (RunningMember member : members) {
      await().atMost(MINUTE).until(() -> member.metric("kvorum_state_confirmed_index") >= index);
      await()
          .atMost(MINUTE)
          .until(() -> member.metric("kvorum_scrub_last_success_timestamp_seconds") > nowSeconds);
    }
    assertThat(alarms()).isEmpty();
    assertThat(failures).isEmpty();

    lagging.stop();
    lagging.launch(builder -> builder.set("scrub-interval", "24h"));
    lagging.server();
    assertThat(lagging.metric("kvorum_scrub_last_success_timestamp_seconds"))
        .as("the schedule survives a restart")
        .isGreaterThan(nowSeconds - 1);
  }

  private static KvorumServer.Builder frequent(KvorumServer.Builder builder) {
    return builder.set("divergence-check-interval", "100ms").set("scrub-interval", "500ms");
  }

  private void start(int size, UnaryOperator<KvorumServer.Builder> settings) throws Exception {
    members.addAll(
        RunningMember.cluster(
            directory,
            size,
            builder ->
                settings.apply(
                    builder
                        .set("election-timeout", "1000")
                        .set("auto-repair", "false")
                        .onFailure(failures::add))));
  }

  /// Starts a cluster, and returns the member on which the value of `key` has been altered.
  @CanIgnoreReturnValue
  private RunningMember startWithAlteredValue(
      int size, UnaryOperator<KvorumServer.Builder> settings) throws Exception {
    start(size, settings);
    put("key", "right");
    RunningMember member = members.getLast();
    var _ = member.kv().range(RangeRequest.newBuilder().setKey(bytes("key")).build());
    member.stop();
    assertThat(StoreCorruptor.replace(member.file("db"), "right", "wrong")).isPositive();
    member.launch();
    member.server();
    return member;
  }

  /// Runs a transaction whose outcome depends on the altered value.
  private void applyDifferently() {
    var _ =
        members
            .getFirst()
            .kv()
            .txn(
                TxnRequest.newBuilder()
                    .addCompare(
                        Compare.newBuilder()
                            .setKey(bytes("key"))
                            .setTarget(Compare.CompareTarget.VALUE)
                            .setValue(bytes("right")))
                    .addSuccess(RequestOp.newBuilder().setRequestPut(putRequest("branch", "then")))
                    .addFailure(RequestOp.newBuilder().setRequestPut(putRequest("branch", "else")))
                    .build());
  }

  private void putUntilRejected(String key) {
    while (!Thread.currentThread().isInterrupted()) {
      put(key, "value");
    }
  }

  /// Retries while the cluster has no leader.
  private void put(String key, String value) {
    while (true) {
      try {
        var _ = members.getFirst().kv().put(putRequest(key, value));
        return;
      } catch (StatusRuntimeException e) {
        if (e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
          throw e;
        }
      }
    }
  }

  private List<AlarmMember> alarms() {
    return MaintenanceGrpc.newBlockingStub(members.getFirst().channel())
        .alarm(AlarmRequest.getDefaultInstance())
        .getAlarmsList();
  }

  /// Polls the status, because listing the alarms appends an entry to the log.
  private List<AlarmMember> awaitAlarms() {
    await()
        .atMost(MINUTE)
        .until(() -> members.getFirst().status().getErrorsList().toString().contains("CORRUPT"));
    return alarms();
  }

  private static AlarmMember corrupt(long id) {
    return AlarmMember.newBuilder().setMemberID(id).setAlarm(AlarmType.CORRUPT).build();
  }

  private static PutRequest putRequest(String key, String value) {
    return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build();
  }
}
