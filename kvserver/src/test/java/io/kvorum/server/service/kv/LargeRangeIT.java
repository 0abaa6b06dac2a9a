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
import io.kvorum.replica.kv.TxnRequests;
import io.kvorum.server.pipeline.ApiServerFixture;
import io.kvorum.server.pipeline.Calls;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests unary responses that consume much of the read budget. The fixture's transport cannot send
/// them in pieces, so they wait for memory, as sorted ones always do. See also `SlowClientsIT`.
class LargeRangeIT {
  private static final int VALUE_BYTES = 64 << 10;
  private static final int KEYS = 128;
  private static final long RESPONSE_BYTES = (long) KEYS * VALUE_BYTES;
  private static final long BUDGET_BYTES = 5 * RESPONSE_BYTES / 2;
  private static final RangeRequest ALL =
      RangeRequest.newBuilder().setKey(TxnRequests.ZERO).setRangeEnd(TxnRequests.ZERO).build();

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
    fixture.awaitRangeThreads();
    int leakedBuffers = fixture.kv.buffers.inUseCount();
    fixture.close();
    assertThat(leakedBuffers).as("buffers held by completed calls").isZero();
  }

  @Test
  void tenConcurrentResponses_budgetForFew_queueAndStayWithinBudget() throws Exception {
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
        peakReserved = Math.max(peakReserved, fixture.budget.used().bytes());
        Thread.onSpinWait();
      }
      assertThat(response.get().getKvsCount()).isEqualTo(KEYS);
      assertThat(response.get().getCount()).isEqualTo(KEYS);
      assertThat(response.get().getMore()).isFalse();
    }
    channels.forEach(ManagedChannel::shutdownNow);

    assertThat(peakReserved).isBetween(RESPONSE_BYTES, BUDGET_BYTES);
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

  /// Only responses in key order can be sent in slices. Any other order requires all key-values in
  /// memory.
  @Test
  void sortedResponseExceedingBudget_requested_isRejected() {
    RequestOp all = RequestOp.newBuilder().setRequestRange(ALL).build();
    RequestOp sorted =
        RequestOp.newBuilder()
            .setRequestRange(ALL.toBuilder().setSortTarget(SortTarget.VALUE))
            .build();
    TxnRequest both =
        TxnRequest.newBuilder().addSuccess(all).addSuccess(all).addSuccess(sorted).build();

    Status status = Calls.failureOf(() -> KVGrpc.newBlockingStub(fixture.channel()).txn(both));

    assertThat(status.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    assertThat(status.getDescription()).contains("exceeds the read budget of " + BUDGET_BYTES);
    assertThat(fixture.budget.used().bytes()).isZero();
  }

  @Test
  void stalledClient_cancels_freesMemoryForNext() throws Exception {
    StalledCall first = new StalledCall(fixture.newChannel());
    awaitReserved(RESPONSE_BYTES);
    Future<RangeResponse> waiting =
        Calls.start(() -> KVGrpc.newBlockingStub(fixture.channel()).range(ALL));
    awaitWaiting(1);

    first.call.cancel("no longer wanted", null);

    assertThat(waiting.get(20, TimeUnit.SECONDS).getKvsCount()).isEqualTo(KEYS);
    awaitNothingReserved();
    first.channel.shutdownNow();
  }

  @Test
  void responseWaitingForMemory_holdsNoBuffers() throws Exception {
    StalledCall first = new StalledCall(fixture.newChannel());
    awaitReserved(RESPONSE_BYTES);
    // Only inline values are buffered. These replace the large ones, and exceed the free budget.
    for (int i = 0; i < 5_000; i++) {
      fixture.put("key-%03d".formatted(i), ByteString.copyFrom(new byte[2_000]));
    }
    StalledCall waiting = new StalledCall(fixture.newChannel());
    awaitWaiting(1);
    assertThat(fixture.kv.buffers.inUseCount()).isZero();

    waiting.call.cancel("no longer wanted", null);

    awaitWaiting(0);
    List.of(first, waiting).forEach(stalled -> stalled.channel.shutdownNow());
    awaitNothingReserved();
  }

  private void awaitReserved(long bytes) {
    Calls.await(() -> fixture.budget.used().bytes() >= bytes);
  }

  private void awaitNothingReserved() {
    Calls.await(() -> fixture.budget.used().bytes() == 0);
  }

  private void awaitWaiting(int count) {
    Calls.await(() -> fixture.budget.waitingCount() == count);
  }

  /// A call whose client never reads the response from the connection.
  private static final class StalledCall {
    final ManagedChannel channel;
    final ClientCall<RangeRequest, RangeResponse> call;

    StalledCall(ManagedChannel channel) {
      this.channel = channel;
      this.call = channel.newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
      call.start(new ClientCall.Listener<>() {}, new Metadata());
      call.sendMessage(ALL);
      call.halfClose();
    }
  }
}
