package io.kvorum.server.service.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeRequest.SortOrder;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.replica.kv.TxnRequests;
import io.kvorum.server.admission.Purpose;
import io.kvorum.server.admission.Reservation;
import io.kvorum.server.pipeline.ApiServerFixture;
import io.kvorum.server.pipeline.Calls;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests unary responses that consume much of the read budget. See also `SlowClientsIT`.
class LargeRangeIT {
  private static final int VALUE_BYTES = 64 << 10;
  private static final int KEYS = 128;
  private static final long RESPONSE_BYTES = (long) KEYS * VALUE_BYTES;
  private static final long BUDGET_BYTES = 5 * RESPONSE_BYTES / 2;
  private static final RangeRequest ALL =
      RangeRequest.newBuilder().setKey(TxnRequests.ZERO).setRangeEnd(TxnRequests.ZERO).build();

  /// Has to keep all of its values on the heap.
  private static final RangeRequest BY_VALUE =
      ALL.toBuilder().setSortTarget(SortTarget.VALUE).build();

  @TempDir Path directory;
  private ApiServerFixture fixture;

  @BeforeEach
  void setUp() throws Exception {
    fixture = new ApiServerFixture(directory.resolve("db"), BUDGET_BYTES);
    SplittableRandom random = new SplittableRandom(5);
    byte[] value = new byte[VALUE_BYTES];
    for (int i = 0; i < KEYS; i++) {
      random.nextBytes(value);
      fixture.put("key-%03d".formatted(i), ByteString.copyFrom(value));
    }
  }

  @AfterEach
  void stop() {
    try {
      awaitNothingReserved();
    } finally {
      fixture.close();
    }
  }

  @Test
  void tenConcurrentResponses_budgetForFew_stayWithinBudget() throws Exception {
    List<Future<RangeResponse>> responses = new ArrayList<>();
    List<ManagedChannel> channels = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      ManagedChannel channel = fixture.newChannel();
      channels.add(channel);
      responses.add(Calls.start(() -> KVGrpc.newBlockingStub(channel).range(ALL)));
    }

    long peakReserved = 0;
    for (Future<RangeResponse> response : responses) {
      while (!response.isDone()) {
        peakReserved = Math.max(peakReserved, fixture.reservedBytes());
        Thread.onSpinWait();
      }
      assertThat(response.get().getKvsCount()).isEqualTo(KEYS);
      assertThat(response.get().getCount()).isEqualTo(KEYS);
      assertThat(response.get().getMore()).isFalse();
    }
    channels.forEach(ManagedChannel::shutdownNow);

    assertThat(peakReserved).isBetween(1L, BUDGET_BYTES);
    assertThat(responses.getFirst().get()).isEqualTo(responses.getLast().get());
  }

  @Test
  void largeResponse_served_matchesStore() {
    RangeResponse response = KVGrpc.newBlockingStub(fixture.channel()).range(ALL);

    assertThat(response).isEqualTo(ExpectedResponses.expected(fixture, ALL));
  }

  @Test
  void sortedLargeResponse_served_matchesStore() {
    RangeRequest sorted =
        ALL.toBuilder()
            .setSortOrder(SortOrder.DESCEND)
            .setSortTarget(SortTarget.VALUE)
            .setLimit(100)
            .build();

    RangeResponse response = KVGrpc.newBlockingStub(fixture.channel()).range(sorted);

    assertThat(response).isEqualTo(ExpectedResponses.expected(fixture, sorted));
  }

  @Test
  void largeReadOnlyTxn_served_matchesIndividualRanges() {
    RequestOp all = RequestOp.newBuilder().setRequestRange(ALL).build();
    RequestOp one = TxnRequests.range("key-000");

    TxnResponse response =
        KVGrpc.newBlockingStub(fixture.channel())
            .txn(TxnRequest.newBuilder().addSuccess(one).addSuccess(all).addSuccess(one).build());

    assertThat(response.getSucceeded()).isTrue();
    assertThat(response.getHeader().getRevision()).isEqualTo(KEYS + 1);
    assertThat(response.getResponsesList()).hasSize(3);
    RangeResponse inner = response.getResponses(1).getResponseRange();
    assertThat(inner.getHeader().getRevision()).isEqualTo(KEYS + 1);
    assertThat(inner.getHeader().getMemberId()).as("only the revision is set").isZero();
    assertThat(inner.getKvsList()).isEqualTo(ExpectedResponses.expected(fixture, ALL).getKvsList());
    assertThat(response.getResponses(0)).isEqualTo(response.getResponses(2));
  }

  @Test
  void sortedResponsesExceedingBudget_requested_areSentWithoutHoldingTheirValues() {
    RangeRequest newestFirst =
        ALL.toBuilder().setSortTarget(SortTarget.MOD).setSortOrder(SortOrder.DESCEND).build();
    TxnRequest.Builder thrice = TxnRequest.newBuilder();
    IntStream.range(0, 3).forEach(_ -> thrice.addSuccessBuilder().setRequestRange(newestFirst));

    TxnResponse response = KVGrpc.newBlockingStub(fixture.channel()).txn(thrice.build());

    List<KeyValue> expected = ExpectedResponses.expected(fixture, newestFirst).getKvsList();
    assertThat(response.getResponsesList())
        .map(it -> it.getResponseRange().getKvsList().equals(expected))
        .containsExactly(true, true, true);
  }

  @Test
  void valuesToSortByExceedBudget_requested_isRejected() {
    ByteString value = ByteString.copyFrom(new byte[VALUE_BYTES]);
    IntStream.range(0, 2 * KEYS).forEach(i -> fixture.put("more-" + i, value));

    Status status =
        Calls.failureOf(() -> KVGrpc.newBlockingStub(fixture.channel()).range(BY_VALUE));

    assertThat(status.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    assertThat(status.getDescription()).contains("exceeds the read budget of " + BUDGET_BYTES);
  }

  @Test
  void stalledClient_cancels_freesMemoryForNext() throws Exception {
    StalledCall first = new StalledCall(fixture.newChannel());
    awaitReserved(RESPONSE_BYTES);
    Future<RangeResponse> waiting =
        Calls.start(() -> KVGrpc.newBlockingStub(fixture.channel()).range(BY_VALUE));
    awaitWaiting(1);

    first.call.cancel("no longer wanted", null);

    assertThat(waiting.get(20, TimeUnit.SECONDS).getKvsCount()).isEqualTo(KEYS);
    first.channel.shutdownNow();
  }

  @Test
  void responseWaitingForMemory_canceled_releasesItsSnapshot() {
    Reservation all = fixture.reserveAll();
    StalledCall waiting = new StalledCall(fixture.channel());
    awaitWaiting(1);

    waiting.call.cancel("no longer wanted", null);

    awaitWaiting(0);
    Calls.await(() -> fixture.store.openReadCount() == 0);
    all.release();
  }

  /// A range that is too large for the event loop, and then for the pool of small reads.
  @Test
  void largeRange_storeChangesBeforeItReachesTheBulkPool_keepsItsFirstSnapshot() {
    RangeResponse expected = ExpectedResponses.expected(fixture, ALL);
    CountDownLatch hasArrived = new CountDownLatch(1);
    CountDownLatch hasChanged = new CountDownLatch(1);
    fixture.beforeBulkReads =
        () -> {
          hasArrived.countDown();
          ApiServerFixture.await(hasChanged);
        };

    var response =
        CompletableFuture.supplyAsync(() -> KVGrpc.newBlockingStub(fixture.channel()).range(ALL));
    ApiServerFixture.await(hasArrived);
    fixture.put("key-100", "changed");
    hasChanged.countDown();

    assertThat(response.join().equals(expected)).isTrue();
  }

  private void awaitReserved(long bytes) {
    Calls.await(() -> fixture.reservedBytes() >= bytes);
  }

  private void awaitNothingReserved() {
    Calls.await(() -> fixture.reservedBytes() == 0);
  }

  private void awaitWaiting(int count) {
    Calls.await(() -> fixture.ledger().waitingCount(Purpose.RESPONSE) == count);
  }

  /// A call whose client never reads the response from the connection.
  private static final class StalledCall {
    final ManagedChannel channel;
    final ClientCall<RangeRequest, RangeResponse> call;

    StalledCall(ManagedChannel channel) {
      this.channel = channel;
      this.call = channel.newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
      call.start(new ClientCall.Listener<>() {}, new Metadata());
      call.sendMessage(BY_VALUE);
      call.halfClose();
    }
  }
}
