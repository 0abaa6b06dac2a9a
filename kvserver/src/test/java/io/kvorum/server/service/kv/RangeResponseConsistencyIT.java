package io.kvorum.server.service.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.KVGrpc.KVBlockingStub;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeRequest.SortOrder;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RangeStreamResponse;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.replica.kv.TxnRequests;
import io.kvorum.server.admission.HeldMemory;
import io.kvorum.server.pipeline.ApiServerFixture;
import io.kvorum.server.pipeline.Calls;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks that every kind of range response (immediate, large, sorted, chunked) matches the store.
class RangeResponseConsistencyIT {
  private static final int ROUNDS = 300;

  @TempDir Path directory;
  private final SplittableRandom random = new SplittableRandom(19);
  private ApiServerFixture fixture;
  private KVBlockingStub kv;

  /// Writes 600 keys with values of up to 8 KiB, so that responses range from small to over a
  /// megabyte. Then updates two thirds of the keys, deletes some, and compacts the first 100
  /// revisions.
  @BeforeEach
  void setUp() throws Exception {
    fixture = ApiServerFixture.in(directory.resolve("db"));
    kv = KVGrpc.newBlockingStub(fixture.channel());
    for (int i = 0; i < 600; i++) {
      fixture.put(key(i), value());
    }
    for (int i = 0; i < 400; i++) {
      String key = key(random.nextInt(600));
      if (random.nextInt(10) == 0) {
        fixture.write(
            txn -> txn.deleteRange(io.kvorum.mvcc.KeyRange.single(ByteString.copyFromUtf8(key))));
      } else {
        fixture.put(key, value());
      }
    }
    fixture.compact(100);
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void randomRanges_served_matchStore() {
    assertRandomRanges(SortOrder.values(), SortTarget.values());
    assertHoldsNothing();
  }

  /// No range fits into its first piece, and the others end anywhere. Sorts use files.
  @Test
  void randomRanges_servedWithoutSpareMemory_matchStore() {
    try (HeldMemory _ = fixture.reserveAll()) {
      assertRandomRanges(SortOrder.values(), SortTarget.values());
      assertRandomRangeStreams();
    }

    assertHoldsNothing();
  }

  /// The first piece ends within a range, and values are left out of a sort.
  @Test
  void randomRangesAndTransactions_servedWithLittleMemory_matchStore() throws Exception {
    fixture.close();
    fixture = new ApiServerFixture(directory.resolve("db"), 150_000);
    kv = KVGrpc.newBlockingStub(fixture.channel());
    SortTarget[] targets = {SortTarget.KEY, SortTarget.MOD, SortTarget.VERSION, SortTarget.VALUE};

    assertRandomRanges(SortOrder.values(), targets);
    for (int round = 0; round < ROUNDS / 3; round++) {
      List<RangeRequest> ranges =
          Stream.generate(() -> request(SortOrder.values(), targets).build()).limit(4).toList();
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      ranges.forEach(range -> txn.addSuccessBuilder().setRequestRange(range));
      TxnRequest.Builder nested = TxnRequest.newBuilder();
      nested.addSuccessBuilder().setRequestTxn(txn);

      TxnResponse response = kv.txn(nested.build()).getResponses(0).getResponseTxn();

      for (int i = 0; i < ranges.size(); i++) {
        RangeResponse expected = ExpectedResponses.expected(fixture, ranges.get(i));
        var actual = response.getResponses(i).getResponseRange().toBuilder();
        assertThat(actual.setHeader(expected.getHeader()).build().equals(expected))
            .as("round %d: %s", round, ranges)
            .isTrue();
      }
    }
    assertHoldsNothing();
  }

  /// The server releases its memory after it has sent the response, so the client can be first.
  private void assertHoldsNothing() {
    Calls.await(() -> fixture.reservedBytes() == 0 && fixture.store.openReadCount() == 0);
    assertThat(fixture.spillDirectory).isEmptyDirectory();
  }

  private void assertRandomRanges(SortOrder[] orders, SortTarget[] targets) {
    for (int round = 0; round < ROUNDS; round++) {
      RangeRequest request = request(orders, targets).build();

      assertThat(kv.range(request).equals(ExpectedResponses.expected(fixture, request)))
          .as("round %d: %s", round, request)
          .isTrue();
    }
  }

  /// Case 73.
  @Test
  void randomRangeStreams_chunksMerged_matchUnaryRange() {
    assertRandomRangeStreams();
  }

  private void assertRandomRangeStreams() {
    for (int round = 0; round < ROUNDS; round++) {
      RangeRequest request =
          request(
                  new SortOrder[] {SortOrder.NONE, SortOrder.ASCEND},
                  new SortTarget[] {SortTarget.KEY})
              .clearMinModRevision()
              .clearMaxCreateRevision()
              .build();

      List<RangeResponse> chunks = chunks(kv.rangeStream(request));

      assertThat(merged(chunks).equals(ExpectedResponses.expected(fixture, request)))
          .as("round %d: %s", round, request)
          .isTrue();
      for (RangeResponse chunk : chunks.subList(0, chunks.size() - 1)) {
        assertThat(chunk.hasHeader()).isFalse();
        assertThat(chunk.getCount()).isZero();
        assertThat(chunk.getMore()).isFalse();
        assertThat(chunk.getKvsCount()).isPositive();
      }
      assertThat(chunks.getFirst().getKvsCount()).isLessThanOrEqualTo(10);
    }
  }

  @Test
  void rangeStreamWithSortTargetButNoOrder_singleChunk_matchesRangeOrder() {
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key(20)))
            .setRangeEnd(ByteString.copyFromUtf8(key(29)))
            .setSortTarget(SortTarget.MOD)
            .build();

    List<RangeResponse> chunks = chunks(kv.rangeStream(request));

    assertThat(chunks).hasSize(1);
    assertThat(chunks.getFirst()).isEqualTo(ExpectedResponses.expected(fixture, request));
  }

  private RangeRequest.Builder request(SortOrder[] orders, SortTarget[] targets) {
    RangeRequest.Builder request = RangeRequest.newBuilder().setKey(randomKey());
    switch (random.nextInt(8)) {
      case 0 -> {}
      case 1, 2, 3 -> request.setKey(TxnRequests.ZERO).setRangeEnd(TxnRequests.ZERO);
      case 4 -> request.setRangeEnd(TxnRequests.ZERO);
      default -> request.setRangeEnd(randomKey());
    }
    if (random.nextBoolean()) {
      request.setLimit(random.nextInt(4) == 0 ? random.nextInt(650) : random.nextInt(-1, 20));
    }
    if (random.nextInt(3) == 0) {
      request.setRevision(random.nextLong(100, fixture.store.currentRevision() + 1));
    }
    if (random.nextInt(3) == 0) {
      request.setMinModRevision(random.nextInt(1000)).setMaxCreateRevision(random.nextInt(1000));
    }
    if (random.nextInt(3) == 0) {
      request
          .setSortOrder(recognized(orders[random.nextInt(orders.length)], SortOrder.ASCEND))
          .setSortTarget(recognized(targets[random.nextInt(targets.length)], SortTarget.VALUE));
    }
    return request
        .setKeysOnly(random.nextInt(5) == 0)
        .setCountOnly(random.nextInt(10) == 0)
        .setSerializable(random.nextBoolean());
  }

  private static SortOrder recognized(SortOrder order, SortOrder fallback) {
    return order == SortOrder.UNRECOGNIZED ? fallback : order;
  }

  private static SortTarget recognized(SortTarget target, SortTarget fallback) {
    return target == SortTarget.UNRECOGNIZED ? fallback : target;
  }

  private ByteString randomKey() {
    return ByteString.copyFromUtf8(key(random.nextInt(620)));
  }

  private static String key(int number) {
    return "key-%03d".formatted(number);
  }

  private ByteString value() {
    byte[] bytes = new byte[random.nextInt(3) == 0 ? random.nextInt(8 << 10) : random.nextInt(100)];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private static List<RangeResponse> chunks(Iterator<RangeStreamResponse> stream) {
    List<RangeResponse> chunks = new ArrayList<>();
    stream.forEachRemaining(chunk -> chunks.add(chunk.getRangeResponse()));
    return chunks;
  }

  private static RangeResponse merged(List<RangeResponse> chunks) {
    RangeResponse.Builder merged = RangeResponse.newBuilder();
    chunks.forEach(merged::mergeFrom);
    return merged.build();
  }
}
