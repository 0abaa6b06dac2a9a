package io.kvorum.server.service.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseLeasesRequest;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeRequest.SortOrder;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.replica.kv.TxnRequests;
import io.kvorum.server.admission.HeldMemory;
import io.kvorum.server.pipeline.ApiServerFixture;
import io.kvorum.server.pipeline.Calls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests unary responses that need much of the memory for responses. See also `SlowClientsIT`.
class LargeRangeIT {
  private static final int VALUE_BYTES = 64 << 10;
  private static final int KEYS = 128;
  private static final long RESPONSE_BYTES = (long) KEYS * VALUE_BYTES;
  private static final long BUDGET_BYTES = 5 * RESPONSE_BYTES / 2;
  private static final RangeRequest ALL =
      RangeRequest.newBuilder().setKey(TxnRequests.ZERO).setRangeEnd(TxnRequests.ZERO).build();

  /// Has to keep all of its values on the heap, or else sort in a file.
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

  /// The keys take more than a first piece usually may.
  @Test
  void compressedRequests_responsesOfAnySize_areCompressedIfMemoryIsSpare() throws Exception {
    fixture.close();
    fixture = ApiServerFixture.in(directory.resolve("other"));
    ByteString text = ByteString.copyFromUtf8("text ".repeat(200_000));
    IntStream.range(0, 20).forEach(i -> fixture.put("large-" + i, text));
    fixture.put("small", text.substring(0, 2_000));
    RangeRequest small = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("small")).build();

    assertThat(wireBytesOfCompressed(small)).isLessThan(200);
    assertThat(wireBytesOfCompressed(ALL)).isLessThan(200_000);
    try (HeldMemory _ = fixture.reserveAll()) {
      assertThat(wireBytesOfCompressed(ALL)).isGreaterThan(20_000_000);
    }
  }

  /// Checks the response to a compressed request, and returns its size on the wire.
  private long wireBytesOfCompressed(RangeRequest request) {
    AtomicLong wireBytes = new AtomicLong();
    ClientStreamTracer.Factory counter =
        new ClientStreamTracer.Factory() {
          @Override
          public ClientStreamTracer newClientStreamTracer(
              ClientStreamTracer.StreamInfo info, Metadata headers) {
            return new ClientStreamTracer() {
              @Override
              public void inboundWireSize(long bytes) {
                wireBytes.addAndGet(bytes);
              }
            };
          }
        };
    RangeResponse response =
        ClientCalls.blockingUnaryCall(
            fixture.channel(),
            KVGrpc.getRangeMethod(),
            CallOptions.DEFAULT.withCompression("gzip").withStreamTracerFactory(counter),
            request);
    assertThat(response.equals(ExpectedResponses.expected(fixture, request))).isTrue();
    return wireBytes.get();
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
  void valuesToSortByExceedBudget_requested_areSortedInAFile() {
    ByteString value = ByteString.copyFrom(new byte[VALUE_BYTES]);
    IntStream.range(0, 2 * KEYS).forEach(i -> fixture.put("more-" + i, value));

    RangeResponse response = KVGrpc.newBlockingStub(fixture.channel()).range(BY_VALUE);

    assertThat(response.equals(ExpectedResponses.expected(fixture, BY_VALUE))).isTrue();
  }

  @Test
  void neitherMemoryNorDiskIsSpare_sort_failsAloneAndLeavesNoFile() {
    fixture.diskReserveBytes = Long.MAX_VALUE / 2;
    try (HeldMemory _ = fixture.reserveAll()) {
      Status status =
          Calls.failureOf(() -> KVGrpc.newBlockingStub(fixture.channel()).range(BY_VALUE));

      assertThat(status.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
      assertThat(status.getDescription()).contains("too little disk space");
      assertThat(fixture.spillDirectory).isEmptyDirectory();
    }
  }

  @Test
  void othersHoldAllMemory_streamedAndSortedRanges_doNotWaitForThem() {
    try (HeldMemory _ = fixture.reserveAll()) {
      var kv = KVGrpc.newBlockingStub(fixture.channel()).withDeadlineAfter(Duration.ofMinutes(1));
      RangeResponse.Builder streamed = RangeResponse.newBuilder();

      kv.rangeStream(ALL).forEachRemaining(chunk -> streamed.mergeFrom(chunk.getRangeResponse()));

      assertThat(streamed.build().equals(ExpectedResponses.expected(fixture, ALL))).isTrue();
      assertThat(kv.range(BY_VALUE).equals(ExpectedResponses.expected(fixture, BY_VALUE))).isTrue();
    }
  }

  @Test
  void othersHoldAllMemory_leasesAndTheirKeysAreListed_matchTheListsWithMemory() throws Exception {
    fixture.apply(batch -> {
      for (long id = 1; id <= 2_000; id++) {
        batch.putLease(new LeaseRecord(id % 2 == 0 ? -id : id, 60, 0, id % 50));
      }
    });
    fixture.write(txn -> {
      for (int i = 0; i < 3_000; i++) {
        txn.put(
            ByteString.copyFromUtf8(i + "k".repeat(i % 100 == 0 ? 20_000 : 90)),
            ByteString.EMPTY,
            7);
      }
    });
    var leases = LeaseGrpc.newBlockingStub(fixture.channel());
    var list = LeaseLeasesRequest.getDefaultInstance();
    LeaseLeasesResponse allLeases = leases.leaseLeases(list);
    List<ByteString> allKeys = keysOfLease(7);
    assertThat(allLeases.getLeasesCount()).isEqualTo(2_000);
    assertThat(allKeys.size()).isEqualTo(3_000);

    for (long spareBytes : List.of(0L, 1L << 20)) {
      try (HeldMemory _ = HeldMemory.leaving(fixture.ledger(), spareBytes)) {
        assertThat(leases.leaseLeases(list).equals(allLeases)).isTrue();
        assertThat(keysOfLease(7).equals(allKeys)).isTrue();
      }
    }
  }

  private List<ByteString> keysOfLease(long id) throws Exception {
    var request = LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build();
    var response =
        Calls.start(() -> LeaseGrpc.newBlockingStub(fixture.channel()).leaseTimeToLive(request));
    fixture.lessor.<TimeToLiveResult>next().respond(new TimeToLiveResult.Alive(41, 60));
    return response.get().getKeysList();
  }

  @Test
  void stalledSort_canceled_releasesItsSnapshotAndItsFile() {
    try (HeldMemory _ = fixture.reserveAll()) {
      StalledCall stalled = new StalledCall(fixture.channel());
      Calls.await(() -> fixture.spillDirectory.toFile().list().length > 0);

      stalled.call.cancel("no longer wanted", null);

      Calls.await(() -> fixture.store.openReadCount() == 0);
      Calls.await(() -> fixture.spillDirectory.toFile().list().length == 0);
    }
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

  private void awaitNothingReserved() {
    Calls.await(() -> fixture.reservedBytes() == 0);
  }

  /// A call whose client never reads the response from the connection.
  private static final class StalledCall {
    final ClientCall<RangeRequest, RangeResponse> call;

    StalledCall(ManagedChannel channel) {
      this.call = channel.newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
      call.start(new ClientCall.Listener<>() {}, new Metadata());
      call.sendMessage(BY_VALUE);
      call.halfClose();
    }
  }
}
