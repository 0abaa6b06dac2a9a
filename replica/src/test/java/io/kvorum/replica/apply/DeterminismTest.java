package io.kvorum.replica.apply;

import static io.kvorum.proto.auth.Permission.Type.READWRITE;
import static io.kvorum.replica.apply.ApplyFixture.bytes;
import static io.kvorum.replica.auth.AuthRecords.allow;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.rocks.ValueTable;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.raft.Entry;
import io.kvorum.replica.auth.AuthChanges;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.proto.command.Checkpoint;
import io.kvorum.replica.proto.command.ExpiredLease;
import io.kvorum.replica.proto.command.LeaseCheckpoints;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.state.StateHashes;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.function.ObjLongConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks that the same log produces the same state (spec/code.md §4), regardless of batch
/// boundaries, whether any request is waiting for the response, and when the member restarts.
class DeterminismTest {
  private static final int ENTRIES = 600;

  @TempDir Path directory;

  @Test
  void sameLog_batchedDifferently_producesSameState() {
    assertSameState(1, DeterminismTest::fill);
    assertSameState(2, DeterminismTest::fill);
    assertSameState(3, DeterminismTest::fill);
  }

  /// Whether a command is rejected depends on its principal. Some commands attach keys to leases
  /// that hold other users' keys.
  @Test
  void sameLogWithSeveralUsers_batchedDifferently_producesSameState() {
    assertSameState(4, DeterminismTest::fillWithUsers);
    assertSameState(5, DeterminismTest::fillWithUsers);
  }

  private void assertSameState(long seed, ObjLongConsumer<ApplyFixture> filler) {
    List<Entry> log;
    int hash;
    List<StateHashes.Sample> samples;
    List<ChangeSet> changes;
    try (ApplyFixture requested = new ApplyFixture(directory.resolve("asked" + seed))) {
      filler.accept(requested, seed);
      requested.applyAll(1);
      log = List.copyOf(requested.log);
      hash = requested.hash();
      samples = requested.batchApplier.stateHashes().samples();
      changes = List.copyOf(requested.changes);
    }
    for (int batchSize : new int[] {7, 64, ENTRIES}) {
      try (ApplyFixture other =
          new ApplyFixture(directory.resolve("cut" + batchSize + "-" + seed))) {
        other.log.addAll(log);
        other.applyAll(batchSize);

        assertThat(other.hash()).as("seed %d, batch size %d", seed, batchSize).isEqualTo(hash);
        assertThat(other.batchApplier.stateHashes().samples()).isEqualTo(samples);
        assertThat(other.changes).as("seed %d, batch size %d", seed, batchSize).isEqualTo(changes);
      }
    }
    assertThat(hashWithRestarts(log, seed, samples)).as("seed %d, restarts", seed).isEqualTo(hash);
  }

  private int hashWithRestarts(List<Entry> log, long seed, List<StateHashes.Sample> samples) {
    Path position = directory.resolve("restarted" + seed);
    int half = log.size() / 2;
    try (ApplyFixture first = new ApplyFixture(position)) {
      first.log.addAll(log.subList(0, half));
      first.applyAll(16);
    }
    try (ApplyFixture second = new ApplyFixture(position)) {
      second.log.addAll(log);
      second.applyAll(16);
      assertThat(second.batchApplier.stateHashes().samples()).isNotEmpty().isSubsetOf(samples);
      return second.hash();
    }
  }

  private static void fill(ApplyFixture fixture, long seed) {
    Random random = new Random(seed);
    for (int i = 0; i < ENTRIES; i++) {
      var _ = fixture.propose(command(random, fixture.term));
    }
  }

  private static void fillWithUsers(ApplyFixture fixture, long seed) {
    Random random = new Random(seed);
    for (String name : List.of("alice", "bob")) {
      var _ = fixture.propose(AuthChanges.addUser(name));
      var _ = fixture.propose(AuthChanges.addRole(name));
      var _ = fixture.propose(AuthChanges.grantRole(name, name));
      var _ = fixture.propose(AuthChanges.grant(name, allow(READWRITE, "k", "k3")));
    }
    AuthChanges.enableWithRoot().forEach(fixture::propose);
    for (int i = 0; i < ENTRIES; i++) {
      boolean isChange = random.nextInt(20) == 0;
      fixture.principal =
          isChange ? Principal.MEMBER : new Principal.User(name(random), Long.MAX_VALUE);
      var _ = fixture.propose(isChange ? authChange(random) : command(random, fixture.term));
    }
  }

  private static LogCommand.Builder authChange(Random random) {
    String name = name(random);
    return switch (random.nextInt(4)) {
      case 0 -> AuthChanges.grant(name, allow(READWRITE, key(random), "l"));
      case 1 -> AuthChanges.revoke(name, "k", "k3");
      case 2 -> AuthChanges.grant(name, allow(READWRITE, "k", "k3"));
      default -> AuthChanges.authenticate(name, 9, "secret" + random.nextInt(100));
    };
  }

  private static String name(Random random) {
    return random.nextBoolean() ? "alice" : "bob";
  }

  private static LogCommand.Builder command(Random random, long term) {
    LogCommand.Builder command = LogCommand.newBuilder();
    int kind = random.nextInt(20);
    if (kind < 8) {
      return command.setPut(put(random));
    }
    if (kind < 11) {
      return command.setDeleteRange(delete(random));
    }
    if (kind < 15) {
      return command.setTxn(txn(random));
    }
    if (kind < 16) {
      return command.setLeaseGrant(
          LeaseGrantRequest.newBuilder().setID(lease(random)).setTTL(random.nextInt(1, 100)));
    }
    if (kind < 17) {
      return command.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease(random)));
    }
    if (kind < 18) {
      return command.setCompaction(CompactionRequest.newBuilder().setRevision(random.nextInt(300)));
    }
    if (kind < 19) {
      return timed(random, term);
    }
    return command.setAlarm(
        AlarmRequest.newBuilder()
            .setActionValue(random.nextInt(3))
            .setMemberID(5)
            .setAlarm(random.nextInt(8) == 0 ? AlarmType.NOSPACE : AlarmType.NONE));
  }

  private static LogCommand.Builder timed(Random random, long term) {
    long generation = random.nextInt(ENTRIES);
    if (random.nextBoolean()) {
      return LogCommand.newBuilder()
          .setLeaseExpiry(
              io.kvorum.replica.proto.command.LeaseExpiry.newBuilder()
                  .setTerm(term)
                  .addLeases(
                      ExpiredLease.newBuilder().setId(lease(random)).setGeneration(generation)));
    }
    return LogCommand.newBuilder()
        .setLeaseCheckpoints(
            LeaseCheckpoints.newBuilder()
                .setTerm(term)
                .addCheckpoints(
                    Checkpoint.newBuilder()
                        .setId(lease(random))
                        .setGeneration(generation)
                        .setRemainingMillis(random.nextInt(1_000))));
  }

  private static PutRequest.Builder put(Random random) {
    String padding = random.nextInt(8) == 0 ? "-".repeat(ValueTable.MIN_VALUE_BYTES - 4) : "";
    return PutRequest.newBuilder()
        .setKey(bytes(key(random)))
        .setValue(bytes("v" + random.nextInt(200) + padding))
        .setLease(random.nextInt(3) == 0 ? lease(random) : 0)
        .setPrevKv(random.nextBoolean());
  }

  private static DeleteRangeRequest.Builder delete(Random random) {
    DeleteRangeRequest.Builder delete =
        DeleteRangeRequest.newBuilder().setKey(bytes(key(random))).setPrevKv(random.nextBoolean());
    return random.nextInt(4) == 0 ? delete.setRangeEnd(bytes(key(random))) : delete;
  }

  private static TxnRequest.Builder txn(Random random) {
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(bytes(key(random)))
                    .setTargetValue(random.nextInt(3))
                    .setResultValue(random.nextInt(4)));
    for (int i = 0; i < 3; i++) {
      txn.addSuccess(operation(random)).addFailure(operation(random));
    }
    return txn;
  }

  private static RequestOp.Builder operation(Random random) {
    RequestOp.Builder operation = RequestOp.newBuilder();
    return switch (random.nextInt(4)) {
      case 0 -> operation.setRequestPut(put(random));
      case 1 -> operation.setRequestDeleteRange(delete(random));
      case 2 ->
          operation.setRequestRange(
              RangeRequest.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l")));
      default -> operation.setRequestTxn(TxnRequest.newBuilder().addSuccess(simple(random)));
    };
  }

  private static RequestOp.Builder simple(Random random) {
    return RequestOp.newBuilder().setRequestPut(put(random));
  }

  private static String key(Random random) {
    return "k%02d".formatted(random.nextInt(40));
  }

  private static long lease(Random random) {
    return random.nextLong(1, 6);
  }
}
