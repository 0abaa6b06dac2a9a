package io.kvorum.admin.inspect;

import static io.kvorum.admin.inspect.UndoClient.actions;
import static io.kvorum.admin.inspect.UndoClient.all;
import static io.kvorum.admin.inspect.UndoClient.at;
import static io.kvorum.admin.inspect.UndoClient.bytes;
import static io.kvorum.admin.inspect.UndoClient.rollbackOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Context;
import io.kvorum.admin.AdminFeature;
import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryResponse;
import io.kvorum.proto.admin.KeySelector;
import io.kvorum.proto.admin.RevisionInfo;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.admin.RollbackSummary;
import io.kvorum.proto.admin.RollbackSummary.State;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.server.pipeline.ApiServerFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Injects races and failures between the preparation of a rollback's transaction and its outcome,
/// and sends invalid requests (spec/admin.md §4).
class UndoFailureIT {
  private static final int TXN_OPS = 128;
  private static final int MANY = 300;

  private final ExecutorService applyThread = Executors.newSingleThreadExecutor();
  private ApiServerFixture server;
  private UndoClient client;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    server =
        ApiServerFixture.serving(
            directory.resolve("store"), new AdminFeature().rpcs(), InspectorService::new);
    client = new UndoClient(server.channel());
    server.commands.delegateTo(this::apply);
  }

  @AfterEach
  void stop() {
    CompletableFuture.runAsync(server::close, applyThread).join();
    applyThread.close();
  }

  @Test
  void atomicRollback_keyChangesBeforeItIsApplied_abortsAndNamesTheKey() {
    long target = putAndDelete(3);
    before(1, () -> put("p/001", "theirs"));

    List<RollbackResponse> responses = client.rollback(rollbackOf("p/", target));

    assertThat(responses.getLast().getSummary())
        .isEqualTo(summary(State.ABORTED).setAtomic(true).setConflicts(1).build());
    assertThat(actions(responses)).containsExactly("p/001 RESTORE CONFLICT");
    assertThat(client.get("p/", 0)).containsOnlyKeys("p/001");
  }

  @Test
  void largeRollback_keyChangesBeforeItIsApplied_skipsOnlyThatKey() {
    long target = putAndDelete(MANY);
    before(2, () -> put("p/200", "theirs"));

    List<RollbackResponse> responses = client.rollback(rollbackOf("p/", target));

    assertThat(responses.getLast().getSummary())
        .isEqualTo(summary(State.COMPLETE).setRestored(MANY - 1).setConflicts(1).build());
    assertThat(client.get("p/", 0)).hasSize(MANY).containsEntry("p/200", "theirs");
  }

  @Test
  void keyCreatedAndDeletedAfterTheBase_rollback_isAConflict() {
    long target = putAndDelete(1);
    put("p/000", "theirs");
    write(txn -> txn.deleteRange(KeyRange.all()));

    var responses = client.rollback(rollbackOf("p/", target).setBaseRevision(target + 1));

    assertThat(actions(responses)).containsExactly("p/000 RESTORE CONFLICT");
  }

  @Test
  void leasedKey_leaseExpiresBeforeTheWrite_isRestoredWithoutIt() {
    long target = onApplyThread(() -> server.lease(7, "p/lock"));
    write(txn -> txn.deleteRange(KeyRange.all()));
    before(1, () -> applyEntry(batch -> batch.removeLease(7)));

    var responses = client.rollback(rollbackOf("p/", target).setIncludeLeased(true));

    assertThat(actions(responses)).containsExactly("p/lock RESTORE APPLIED");
    assertThat(server.commands.proposed())
        .map(command -> command.getTxn().getSuccess(0).getRequestPut().getLease())
        .containsExactly(7L, 0L);
  }

  @Test
  void largeRollback_targetCompactedMidway_keepsWhatItNeeds() {
    long target = putAndDelete(MANY);
    before(2, () -> applyEntry(batch -> batch.compact(target + 2)));

    List<RollbackResponse> responses = client.rollback(rollbackOf("p/", target));

    assertThat(responses.getLast().getSummary())
        .isEqualTo(summary(State.COMPLETE).setRestored(MANY).build());
  }

  @Test
  void lockKey_rolledBackWithLeasedKeys_isSkipped() {
    long target = onApplyThread(() -> server.lease(0x7a, "p/7a", "p/7a-2"));
    write(txn -> txn.deleteRange(KeyRange.all()));

    var responses = client.rollback(rollbackOf("p/", target).setIncludeLeased(true));

    assertThat(actions(responses))
        .containsExactly("p/7a RESTORE SKIPPED_LEASED", "p/7a-2 RESTORE SKIPPED_LEASED");
  }

  @Test
  void releasedDurablePermit_rolledBack_isRestoredOnlyWithLeasedKeys() {
    String key = "p/replica-1/694d71ddacfda227";
    put(key, "1");
    put(key, "1");
    long target = server.store.currentRevision();
    write(txn -> txn.deleteRange(KeyRange.all()));

    assertThat(actions(client.rollback(rollbackOf("p/", target))))
        .containsExactly(key + " RESTORE SKIPPED_LEASED");
    assertThat(actions(client.rollback(rollbackOf("p/", target).setIncludeLeased(true))))
        .containsExactly(key + " RESTORE APPLIED");
  }

  @Test
  void largeRollback_targetPurgedMidway_endsWithTheTotals() {
    long target = putAndDelete(MANY);
    before(
        2,
        () -> {
          applyEntry(batch -> batch.compact(target + 1));
          applyEntry(batch -> batch.purge(target + 1));
        });

    List<RollbackResponse> responses = client.rollback(rollbackOf("p/", target));

    assertThat(responses.getLast().getSummary())
        .isEqualTo(summary(State.COMPACTED).setRestored(2 * TXN_OPS).build());
    assertThat(client.get("p/", 0)).hasSize(2 * TXN_OPS);
  }

  @Test
  void largeRollback_writeTimesOut_reportsTheTotalsAndTheUnknownOutcome() {
    long target = putAndDelete(MANY);
    onWrite(
        3,
        callback ->
            callback.onFailed(new ProposalFailure.TimedOut(ProposalFailure.TimeoutCause.UNKNOWN)));
    List<RollbackResponse> responses = new ArrayList<>();

    assertThatThrownBy(() ->
            client
                .admin()
                .rollback(rollbackOf("p/", target).build())
                .forEachRemaining(responses::add))
        .hasMessageStartingWith(
            "UNAVAILABLE: kvorum: it is unknown whether 44 more keys were rolled back");

    assertThat(responses.getLast().getSummary())
        .isEqualTo(summary(State.RUNNING).setRestored(2 * TXN_OPS).build());
  }

  @Test
  void fullStore_rollback_raisesTheAlarmAndWritesNothing() {
    long target = putAndDelete(3);
    server.setQuotaUsage(ApiServerFixture.QUOTA_BYTES);
    server.commands.fail(new ProposalFailure.NoLeader());

    assertThatThrownBy(() -> client.rollback(rollbackOf("p/", target)))
        .hasMessageContaining("database space exceeded");

    assertThat(server.commands.proposed())
        .singleElement()
        .matches(command -> command.hasQuotaAlarm());
  }

  @Test
  void disksNearlyFull_rollback_proposesNothing() {
    long target = putAndDelete(3);
    server.fillDisks();

    assertThatThrownBy(() -> client.rollback(rollbackOf("p/", target)))
        .hasMessageContaining("database space exceeded");

    assertThat(server.commands.proposed()).isEmpty();
  }

  @Test
  void canceledRollback_repeated_writesOnlyTheRest() throws Exception {
    long target = putAndDelete(MANY);
    RollbackRequest.Builder request = rollbackOf("p/", target).setBaseRevision(target + 1);
    CompletableFuture<ProposalTracker.Callback> inFlight = new CompletableFuture<>();
    onWrite(1, inFlight::complete);
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      var _ = call.call(() -> client.admin().rollback(request.build()).next());
      inFlight.join();
    }
    await().until(() -> server.ledger().responses().usedBytes() == 0);
    server.applyBeforeReads =
        () -> {
          server.applyBeforeReads = () -> {};
          apply(inFlight.join());
        };
    assertThat(client.get("p/", 0)).hasSize(TXN_OPS);

    List<RollbackResponse> responses = client.rollback(request);

    assertThat(responses.getLast().getSummary())
        .isEqualTo(summary(State.COMPLETE).setRestored(MANY - TXN_OPS).build());
    assertThat(server.commands.proposed()).hasSize(3);
    assertThat(client.get("p/", 0)).isEqualTo(client.get("p/", target));
  }

  @Test
  void valueAboveTheRequestLimit_dryRun_fails() {
    long target = put("p/large", "x".repeat(2 << 20));
    put("p/large", "small");

    assertThatThrownBy(() -> client.rollback(rollbackOf("p/", target).setDryRun(true)))
        .hasMessageContainingAll("FAILED_PRECONDITION", "--max-request-bytes");
  }

  @Test
  void revisionWithoutMetadata_history_reportsAnUnknownCause() {
    long revision = put("k", "v");

    var responses =
        all(
            client
                .admin()
                .history(HistoryRequest.newBuilder().setSelector(UndoClient.prefix("")).build()));

    assertThat(responses.getLast().getChanges(0).getRevision())
        .isEqualTo(RevisionInfo.newBuilder().setRevision(revision).build());
  }

  @Test
  void prefixHistory_overtakenByCompaction_endsThereUnlessSinceIsSet() {
    long first = putAndDelete(1);
    putAndDelete(2_000);
    HistoryRequest.Builder request = HistoryRequest.newBuilder().setSelector(UndoClient.prefix(""));
    compactBeforeSecondStep(first + 1);
    assertFails(
        "OUT_OF_RANGE",
        () -> all(client.admin().history(request.clone().setSince(at(first)).build())));
    compactBeforeSecondStep(first + 3);

    List<HistoryResponse> responses = all(client.admin().history(request.build()));

    assertThat(responses.stream().flatMap(response -> response.getChangesList().stream()))
        .hasSize(2_000)
        .noneMatch(change -> change.hasVersion());
    assertThat(responses.getLast().getRetainedRevision()).isEqualTo(first + 3);
  }

  private void compactBeforeSecondStep(long revision) {
    AtomicInteger steps = new AtomicInteger();
    server.beforeBulkReads =
        () -> {
          if (steps.incrementAndGet() == 2) {
            applyEntry(batch -> batch.compact(revision));
          }
        };
  }

  @Test
  void invalidRequests_sent_areRejected() {
    long compacted = putAndDelete(1);
    put("p/000", "again");
    applyEntry(batch -> batch.compact(compacted + 1));
    HistoryRequest history = HistoryRequest.newBuilder().setSelector(UndoClient.key("k")).build();
    DiffRequest diff =
        DiffRequest.newBuilder().setSelector(UndoClient.prefix("")).setFrom(at(compacted)).build();

    assertFails(
        "INVALID_ARGUMENT", () -> all(client.admin().history(HistoryRequest.getDefaultInstance())));
    assertFails(
        "INVALID_ARGUMENT",
        () -> all(client.admin().history(history.toBuilder().setLimit(-1).build())));
    assertFails(
        "OUT_OF_RANGE",
        () -> all(client.admin().history(history.toBuilder().setSince(at(compacted)).build())));
    assertFails(
        "INVALID_ARGUMENT", () -> all(client.admin().diff(DiffRequest.getDefaultInstance())));
    assertFails("OUT_OF_RANGE", () -> all(client.admin().diff(diff)));
    for (String glob : List.of("a\\", "*".repeat(1_025))) {
      var selector = KeySelector.newBuilder().addGlobs(bytes(glob));
      assertFails(
          "INVALID_ARGUMENT",
          () -> all(client.admin().diff(diff.toBuilder().setSelector(selector).build())));
    }
    assertFails(
        "INVALID_ARGUMENT", () -> client.rollback(rollbackOf("", compacted + 1).clearSelector()));
    assertFails("INVALID_ARGUMENT", () -> client.rollback(RollbackRequest.newBuilder()));
    assertFails("OUT_OF_RANGE", () -> client.rollback(rollbackOf("p/", compacted)));
    assertFails(
        "OUT_OF_RANGE", () -> client.rollback(rollbackOf("p/", compacted + 1).setBaseRevision(99)));
    assertFails(
        "INVALID_ARGUMENT",
        () -> client.rollback(rollbackOf("p/", compacted + 2).setBaseRevision(compacted + 1)));
  }

  private static void assertFails(String code, Runnable call) {
    assertThatThrownBy(call::run).hasMessageStartingWith(code);
  }

  /// Puts keys, deletes them in the next revision, and returns the revision of the puts.
  private long putAndDelete(int count) {
    long revision =
        write(txn ->
            IntStream.range(0, count)
                .forEach(i -> txn.put(bytes("p/%03d".formatted(i)), bytes("old"), 0)));
    write(txn -> txn.deleteRange(KeyRange.all()));
    return revision;
  }

  private long put(String key, String value) {
    return onApplyThread(() -> server.put(key, value));
  }

  private long write(Consumer<WriteTxn> command) {
    return onApplyThread(() -> server.write(command));
  }

  private void applyEntry(Consumer<ApplyBatch> entry) {
    CompletableFuture.runAsync(() -> server.apply(entry), applyThread).join();
  }

  /// The store accepts writes from only one thread, but both the test and the event loop make them.
  private long onApplyThread(Supplier<Long> write) {
    return CompletableFuture.supplyAsync(write, applyThread).join();
  }

  private static RollbackSummary.Builder summary(State state) {
    return RollbackSummary.newBuilder().setState(state);
  }

  /// Makes another change enter the log just ahead of the nth transaction.
  private void before(int n, Runnable race) {
    onWrite(
        n,
        callback -> {
          race.run();
          apply(callback);
        });
  }

  private void onWrite(int n, Consumer<ProposalTracker.Callback> outcome) {
    AtomicInteger count = new AtomicInteger();
    server.commands.delegateTo(callback -> {
      if (count.incrementAndGet() == n) {
        outcome.accept(callback);
      } else {
        apply(callback);
      }
    });
  }

  /// Applies the latest proposal, which must be a transaction of guarded puts.
  private void apply(ProposalTracker.Callback callback) {
    TxnRequest txn = server.commands.proposed().getLast().getTxn();
    List<PutRequest> puts = txn.getSuccessList().stream().map(RequestOp::getRequestPut).toList();
    boolean succeeds;
    try (ReadTxn state = server.store.read()) {
      if (puts.stream().anyMatch(put -> put.getLease() != 0 && !state.hasLease(put.getLease()))) {
        callback.onApplied(new ApplyResult.Rejected(new Rejection.LeaseNotFound(new LeaseId(7))));
        return;
      }
      succeeds = txn.getCompareList().stream().allMatch(guard -> holds(guard, state));
    }
    if (succeeds) {
      write(batch -> puts.forEach(put -> batch.put(put.getKey(), put.getValue(), put.getLease())));
    }
    TxnResponse response = TxnResponse.newBuilder().setSucceeded(succeeds).build();
    callback.onApplied(new ApplyResult.Applied(response, server.store.currentRevision()));
  }

  private static boolean holds(Compare guard, ReadTxn state) {
    List<StoredKeyValue> found =
        state.range(RangeQuery.all(KeyRange.single(guard.getKey())), 0).kvs();
    return guard.getModRevision() == (found.isEmpty() ? 0 : found.getFirst().modRevision());
  }
}
