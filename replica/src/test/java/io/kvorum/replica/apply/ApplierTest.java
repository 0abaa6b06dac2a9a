package io.kvorum.replica.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.common.InvariantViolationException;
import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.FakeRaftStatus;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.ProposalId.Proposer;
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.lease.Lessor;
import io.kvorum.replica.lease.LocalLessor;
import io.kvorum.replica.proposal.ApplyBacklog;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalLimits;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadLimits;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/// Tests the real `apply` thread with entries and requests. The log commits every proposal
/// immediately.
class ApplierTest {
  private static final MemberId MEMBER_5 = new MemberId(5);
  private static final long TERM = 3;
  private static final long LONG_TTL = 9_000_000;

  @TempDir Path directory;

  private final ApplyBacklog backlog = new ApplyBacklog();
  private final RecordingApplyListener applyListener =
      new RecordingApplyListener(_ -> installCheckpoint());
  private final FakeRaftStatus status = new FakeRaftStatus(MEMBER_5);
  private MvccStore store;
  private ProposalTracker proposalTracker;
  private Applier applier;
  private LinearizableReads reads;
  private LocalLessor lessor;
  private long lastIndex;
  private final AtomicLong skewNanos = new AtomicLong();

  /// How far the applier's clock advances on each read, which makes any command look slow.
  private volatile long nanosPerClockRead;

  private volatile Runnable onCommit = () -> {};

  /// Runs a test action on the `apply` thread between batches.
  private final class CommitHook implements ApplyRecorder {
    @Override
    public void recordExecution(LogCommand command, ApplyResult result, long nanos) {}

    @Override
    public void recordCommit(long nanos) {
      onCommit.run();
    }
  }

  @BeforeEach
  void start() {
    store = ApplyFixture.openBootstrapped(directory.resolve("db"));
    proposalTracker =
        new ProposalTracker(
            new Proposer(MEMBER_5, 1),
            ProposalLimits.of(Duration.ofSeconds(1)),
            (_, _, payload) -> commit(payload),
            backlog,
            System::nanoTime,
            InstantSource.system());
    applier =
        new Applier(
            store,
            proposalTracker,
            applyListener,
            new CommitHook(),
            ApplyLimits.of(Duration.ofSeconds(1), Duration.ofSeconds(7)).withBatch(2, 1 << 20),
            () -> System.nanoTime() + skewNanos.addAndGet(nanosPerClockRead));
    reads =
        new LinearizableReads(
            token -> false, // the local lessor needs no read index
            applier.appliedIndex(),
            proposalTracker.backlog(),
            ReadLimits.of(Duration.ofSeconds(7)),
            System::nanoTime,
            1);
    lessor = applier.lessor(status, reads::whenLeasesKnown);
    status.becomeLeader(TERM);
    applier.start();
  }

  private void installCheckpoint() {
    var _ = store.install(directory.resolve("checkpoint"));
  }

  @AfterEach
  void stop() {
    applier.close();
    store.close();
  }

  @Test
  void manyCommands_submitted_allCompleteInOrder() {
    List<CompletableFuture<ApplyResult>> responses =
        IntStream.range(0, 25).mapToObj(i -> submit(put("k" + i))).toList();

    List<Long> revisions =
        responses.stream()
            .map(response -> ((ApplyResult.Applied) response.join()).revision())
            .toList();

    assertThat(revisions).isSorted().hasSize(25).startsWith(2L).endsWith(26L);
    applier.close();
    assertThat(applyListener.all.getLast())
        .isEqualTo(new RecordingApplyListener.Notification.Applied(25));
    assertThat(backlog.ageNanos(System.nanoTime())).isZero();
  }

  /// A flush leaves the block cache empty. Each put below is in a block of its own, and too old for
  /// the record cache.
  @Test
  void scatteredPuts_recordsAreOnDisk_applyThreadReadsNothing() throws RocksDBException {
    for (int key = 0; key < 20_000; ) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (; txn.getSuccessCount() < 100; key++) {
        txn.addSuccessBuilder()
            .getRequestPutBuilder()
            .setKey(ByteString.copyFromUtf8("k%05d".formatted(key)))
            .setValue(ByteString.copyFrom(new byte[1_000]));
      }
      submit(LogCommand.newBuilder().setTxn(txn)).join();
    }
    store.flush();
    // RocksDB counts per thread, for all databases, but only an open one gives access to that.
    try (RocksDB any = RocksDB.open(directory.resolve("other").toString())) {
      AtomicLong blockReads = new AtomicLong();
      onCommit =
          () -> {
            any.setPerfLevel(PerfLevel.ENABLE_COUNT);
            blockReads.set(any.getPerfContext().getBlockReadCount());
          };
      submit(put("first")).join();
      long before = blockReads.get();

      IntStream.range(0, 500)
          .mapToObj(i -> submit(put("k%05d".formatted(30 * i))))
          .toList()
          .forEach(CompletableFuture::join);

      applier.close();
      assertThat(blockReads).hasValue(before);
    }
  }

  @Test
  void snapshot_queuedBehindEntries_isInstalledAfterThem() {
    try (MvccStore other = ApplyFixture.openBootstrapped(directory.resolve("other"))) {
      var batch = other.newBatch();
      var txn = batch.beginWrite();
      txn.put(ByteString.copyFromUtf8("theirs"), ByteString.EMPTY, 0);
      assertThat(txn.end()).isEqualTo(2);
      batch.commit(40, 6);
      other.checkpoint(directory.resolve("checkpoint"));
    }
    commit(ByteString.EMPTY);
    commit(ByteString.EMPTY);

    applier.install(
        new SnapshotMetadata(new EntryId(6, 40), Configuration.ofVoters(List.of(MEMBER_5))));
    while (!applyListener.all.contains(new RecordingApplyListener.Notification.Applied(40))) {
      Thread.onSpinWait(); // Raft also waits here
    }
    applier.onCommitted(List.of(new Entry(new EntryId(6, 41), EntryKind.NORMAL, ByteString.EMPTY)));

    applier.close();
    assertThat(applyListener.failure).isNotDone();
    assertThat(applyListener.all)
        .containsSubsequence(
            new RecordingApplyListener.Notification.Applied(2),
            new RecordingApplyListener.Notification.Applied(40),
            new RecordingApplyListener.Notification.Applied(41));
    assertThat(store.currentRevision()).isEqualTo(2);
  }

  @Test
  void leaderElected_firstEntryApplied_keepAliveIsServed() {
    applier.onStatusChanged(status.get());
    commit(ByteString.EMPTY);
    submit(
            LogCommand.newBuilder()
                .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(60)))
        .join();
    CompletableFuture<KeepAliveResult> response = new CompletableFuture<>();

    lessor.keepAlive(new LeaseId(7), Runnable::run, future(response));

    assertThat(response.join()).isEqualTo(new KeepAliveResult.Renewed(60));
  }

  static Stream<Named<List<LogCommand.Builder>>> slowWork() {
    TxnRequest.Builder compares = TxnRequest.newBuilder();
    TxnRequest.Builder nested = TxnRequest.newBuilder();
    TxnRequest.Builder deletes = TxnRequest.newBuilder();
    TxnRequest.Builder gets = TxnRequest.newBuilder();
    List<LogCommand.Builder> backlog = new ArrayList<>();
    for (int i = 0; i < 128; i++) {
      ByteString key = ApplyFixture.bytes("k" + i);
      compares.addCompare(exists(key).setRangeEnd(ApplyFixture.bytes("l")));
      nested.addSuccessBuilder().getRequestTxnBuilder().addCompare(exists(key));
      deletes.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(key);
      gets.addSuccessBuilder().getRequestRangeBuilder().setKey(key);
      backlog.add(put("other" + i));
    }
    return Stream.of(
        Named.of("large delete", List.of(deleteAll())),
        Named.of("range compares", List.of(LogCommand.newBuilder().setTxn(compares))),
        Named.of("nested compares", List.of(LogCommand.newBuilder().setTxn(nested))),
        Named.of("small deletes", List.of(LogCommand.newBuilder().setTxn(deletes))),
        Named.of("gets", List.of(LogCommand.newBuilder().setTxn(gets))),
        Named.of("backlog", backlog));
  }

  private static Compare.Builder exists(ByteString key) {
    return Compare.newBuilder().setKey(key).setResult(Compare.CompareResult.GREATER).setVersion(0);
  }

  @ParameterizedTest
  @MethodSource("slowWork")
  void slowWork_inProgress_keepAliveIsServedBeforeItCompletes(List<LogCommand.Builder> work) {
    grantLease7();

    List<String> responses = responsesAround(work, this::keepLease7Alive);

    assertThat(responses).containsExactly(new KeepAliveResult.Renewed(LONG_TTL).toString(), "done");
  }

  @Test
  void revokeInTheBacklog_keepAliveArrives_isNotRenewed() {
    grantLease7();
    List<LogCommand.Builder> work = new ArrayList<>(List.of(deleteAll()));
    work.add(LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7)));

    List<String> responses = responsesAround(work, this::keepLease7Alive);

    while (responses.size() < 2) {
      Thread.onSpinWait();
    }
    assertThat(responses).containsExactly("done", new KeepAliveResult.NotFound().toString());
  }

  private void grantLease7() {
    applier.onStatusChanged(status.get());
    LeaseGrantRequest.Builder grant = LeaseGrantRequest.newBuilder().setID(7).setTTL(LONG_TTL);
    submit(LogCommand.newBuilder().setLeaseGrant(grant)).join();
  }

  private void keepLease7Alive(List<String> observed) {
    CompletableFuture<KeepAliveResult> response = new CompletableFuture<>();
    var _ = response.whenComplete((result, _) -> observed.add(String.valueOf(result)));
    lessor.keepAlive(new LeaseId(7), Runnable::run, future(response));
  }

  private static LogCommand.Builder deleteAll() {
    return LogCommand.newBuilder()
        .setDeleteRange(
            DeleteRangeRequest.newBuilder()
                .setKey(ApplyFixture.bytes("k"))
                .setRangeEnd(ApplyFixture.bytes("l")));
  }

  /// Proposes many puts, the work, and one more put. Calls `sendRequest` once the first puts are
  /// committed, and returns the responses, including "done" for the last command of the work.
  private List<String> responsesAround(
      List<LogCommand.Builder> work, Consumer<List<String>> sendRequest) {
    List<String> observed = new CopyOnWriteArrayList<>();
    CompletableFuture<Void> submitted = new CompletableFuture<>();
    CompletableFuture<Void> isBlocked = new CompletableFuture<>();
    onCommit =
        () -> {
          if (store.liveKeyCount() > 0 && isBlocked.complete(null)) {
            submitted.join();
            nanosPerClockRead = 1_000_000_000;
            sendRequest.accept(observed);
          }
        };
    TxnRequest.Builder puts = TxnRequest.newBuilder();
    for (int key = 0; key < 6_000; key++) {
      puts.addSuccessBuilder().getRequestPutBuilder().setKey(ApplyFixture.bytes("k" + key));
    }

    var _ = submit(LogCommand.newBuilder().setTxn(puts));
    isBlocked.join();
    CompletableFuture<Void> done =
        work.stream().map(this::submit).toList().getLast().thenAccept(_ -> observed.add("done"));
    var _ = submit(put("behind"));
    submitted.complete(null);
    done.join();
    return observed;
  }

  @Test
  void corruptEntry_committed_stopsThreadAndIsReported() {
    commit(ByteString.copyFromUtf8("\u0007\u0007"));

    assertThat(applyListener.failure.join()).isInstanceOf(InvariantViolationException.class);
  }

  @Test
  void closed_requestArrives_isStopped() {
    applier.close();
    CompletableFuture<KeepAliveResult> response = new CompletableFuture<>();

    lessor.keepAlive(new LeaseId(7), Runnable::run, future(response));

    assertThat(response).isCompletedExceptionally();
  }

  private synchronized boolean commit(ByteString payload) {
    applier.onCommitted(
        List.of(new Entry(new EntryId(TERM, ++lastIndex), EntryKind.NORMAL, payload)));
    status.becomeLeaderWithLog(TERM, lastIndex);
    return true;
  }

  private CompletableFuture<ApplyResult> submit(LogCommand.Builder command) {
    CompletableFuture<ApplyResult> response = new CompletableFuture<>();
    proposalTracker.submit(
        Principal.ANONYMOUS,
        command,
        Runnable::run,
        new ProposalTracker.Callback() {
          @Override
          public void onApplied(ApplyResult result) {
            response.complete(result);
          }

          @Override
          public void onFailed(ProposalFailure reason) {
            response.completeExceptionally(new AssertionError(reason.toString()));
          }
        });
    return response;
  }

  private static LogCommand.Builder put(String key) {
    return LogCommand.newBuilder()
        .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)));
  }

  private static <T> Lessor.Callback<T> future(CompletableFuture<T> response) {
    return new Lessor.Callback<>() {
      @Override
      public void onSuccess(T result) {
        response.complete(result);
      }

      @Override
      public void onFailure(LeaseFailure reason) {
        response.completeExceptionally(new AssertionError(reason.toString()));
      }
    };
  }
}
