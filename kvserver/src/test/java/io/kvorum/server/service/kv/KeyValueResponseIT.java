package io.kvorum.server.service.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeRequest.SortOrder;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.replica.kv.RangeConverter;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.SparePool;
import io.kvorum.server.pipeline.ApiServerFixture;
import io.kvorum.server.pipeline.SpillDirectory;
import io.kvorum.server.response.FakeResponseStream;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Checks that a response keeps no more key-values on the heap than one range has, however many
/// ranges it has, and whatever their options.
class KeyValueResponseIT {
  private static final int KEYS = 12;
  private static final int KEY_BYTES = 1_000;
  private static final int RANGES = 200;

  @TempDir private Path directory;

  static LongStream seeds() {
    long first = Long.getLong("kvorum.seed", 1);
    return LongStream.range(first, first + 4);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void manyRanges_everyStep_keepsOnlyOneRange(long seed) throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    TxnRequest.Builder request = TxnRequest.newBuilder();
    for (int i = 0; i < RANGES; i++) {
      request.addSuccessBuilder().setRequestRange(range(random));
    }
    try (ApiServerFixture fixture = ApiServerFixture.in(directory.resolve("db"))) {
      for (int i = 0; i < KEYS; i++) {
        fixture.put(
            "k".repeat(KEY_BYTES - 1) + (char) ('a' + i), "v".repeat(random.nextInt(3_000)));
      }
      try (ReadTxn txn = fixture.store.read()) {
        FakeResponseStream stream = new FakeResponseStream(0);
        SortSpace space =
            new SortSpace(
                stream.account(), new SpillDirectory(fixture.spillDirectory, 1 << 20, () -> 0));
        KeyValueResponse plan =
            ReadOnlyTxn.plan(
                request.build(),
                txn,
                fixture.headers.at(1),
                new ReadScope(() -> {}, space),
                _ -> {});

        AtomicLong mostKeptBytes = new AtomicLong();
        TxnResponse response = send(stream, plan, mostKeptBytes);
        assertThat(mostKeptBytes.get()).isLessThan(KEYS * 5_000);
        stream.assertHoldsNoMemory();
        for (int i = 0; i < RANGES; i++) {
          RangeRequest range = request.getSuccess(i).getRequestRange();
          RangeResponse expected =
              RangeConverter.toResponse(txn.range(RangeConverter.toQuery(range), 0)).build();
          assertThat(response.getResponses(i).getResponseRange().toBuilder().clearHeader().build())
              .isEqualTo(expected);
        }
      }
    }
  }

  private static RangeRequest range(SplittableRandom random) {
    return RangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("k"))
        .setRangeEnd(ByteString.copyFromUtf8("l"))
        .setLimit(random.nextInt(KEYS))
        .setKeysOnly(random.nextInt(4) == 0)
        .setSortOrder(SortOrder.forNumber(random.nextInt(3)))
        .setSortTarget(SortTarget.forNumber(random.nextInt(5)))
        .build();
  }

  /// Sends the response to a client that has no spare memory, and samples what it keeps meanwhile.
  private static TxnResponse send(
      FakeResponseStream stream, KeyValueResponse plan, AtomicLong mostKeptBytes) throws Exception {
    AtomicReference<Optional<SegmentedMessage>> begun = new AtomicReference<>(Optional.empty());
    AtomicLong pieces = new AtomicLong();
    stream.sender.send(piece -> {
      SegmentedMessage message = begun.get().orElseGet(() -> plan.measure(piece));
      begun.set(Optional.of(message));
      boolean hasMore = message.writeNextTo(piece);
      if (pieces.getAndIncrement() % 16 == 0) {
        mostKeptBytes.accumulateAndGet(keptBytes(message), Math::max);
      }
      return CompletableFuture.completedFuture(hasMore);
    });
    return TxnResponse.parseFrom(stream.readMessages().getFirst());
  }

  /// Returns the size of the byte strings that `root` can reach, other than through the store.
  private static long keptBytes(Object root) {
    Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    Deque<Object> pending = new ArrayDeque<>(Set.of(root));
    long bytes = 0;
    while (!pending.isEmpty()) {
      Object next = pending.pop();
      if (!seen.add(next)
          || next instanceof ReadTxn
          || next instanceof CallAccount
          || next instanceof SparePool.Grant) {
        continue;
      }
      switch (next) {
        case ByteString string -> bytes += string.size();
        case Collection<?> items -> pending.addAll(items);
        case Map<?, ?> map -> pending.addAll(map.values());
        case Optional<?> optional -> optional.ifPresent(pending::add);
        default -> addFields(next, pending);
      }
    }
    return bytes;
  }

  private static void addFields(Object owner, Deque<Object> pending) {
    Class<?> type = owner.getClass();
    for (; type != null && type.getName().startsWith("io.kvorum."); type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers()) && !field.getType().isPrimitive()) {
          field.setAccessible(true);
          try {
            Optional.ofNullable(field.get(owner)).ifPresent(pending::add);
          } catch (IllegalAccessException e) {
            throw new LinkageError("cannot read " + field, e);
          }
        }
      }
    }
  }
}
