package io.kvorum.replica.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.TxnRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TxnCompareEvaluatorTest {
  private static final int KEYS = 1_000;

  private final Random random = new Random(17);
  @TempDir Path directory;
  private MvccStore store;
  private ApplyBatch batch;
  private WriteTxn state;

  /// Stores every other key. Adjacent keys mostly have equal fields so that many compares succeed.
  @BeforeEach
  void fill() {
    store = MvccStore.open(directory, StoreOptions.defaults());
    batch = store.newBatch();
    for (int round = 0; round < 4; round++) {
      WriteTxn txn = batch.beginWrite();
      for (int i = 0; i < KEYS; i++) {
        if (round == 0 || i / 7 % 4 == round) {
          txn.put(key(2 * i), ByteString.copyFromUtf8("v" + i / 11 % 4), i / 13 % 4);
        }
      }
      var _ = txn.end();
    }
    state = batch.beginWrite();
  }

  @AfterEach
  void close() {
    var _ = state.end();
    batch.rollback();
    store.close();
  }

  @Test
  void randomCompares_evaluatedTogether_matchTheirSeparateEvaluation() {
    for (int round = 0; round < 40; round++) {
      TxnRequest.Builder builder = TxnRequest.newBuilder();
      for (int i = 0; i < 3 + 8 * round; i++) {
        builder.addCompare(randomCompare());
      }
      TxnRequest txn = builder.build();
      TxnCompareEvaluator compares =
          new TxnCompareEvaluator(txn, state::get, state::cursor, () -> {});

      for (Compare compare : txn.getCompareList()) {
        assertThat(compares.allMatch(List.of(compare))).as("%s", compare).isEqualTo(naive(compare));
      }
    }
  }

  @Test
  void overlappingAndNestedRanges_evaluated_areScannedOnce() {
    TxnRequest.Builder builder = TxnRequest.newBuilder();
    for (int i = 0; i < 128; i++) {
      Compare.Builder compare =
          Compare.newBuilder()
              .setKey(key(i))
              .setRangeEnd(key(2 * KEYS - i))
              .setResult(CompareResult.GREATER)
              .setVersion(-i);
      builder.addCompare(compare).addSuccessBuilder().getRequestTxnBuilder().addCompare(compare);
    }
    TxnRequest txn = builder.build();
    AtomicInteger chunks = new AtomicInteger();
    TxnCompareEvaluator compares =
        new TxnCompareEvaluator(txn, state::get, state::cursor, chunks::incrementAndGet);

    assertThat(compares.allMatch(txn.getCompareList())).isTrue();
    assertThat(txn.getSuccessList())
        .allMatch(nested -> compares.allMatch(nested.getRequestTxn().getCompareList()));
    assertThat(chunks).hasValue(Math.ceilDiv(KEYS, 256));
  }

  private Compare randomCompare() {
    int start = random.nextInt(2 * KEYS + 20);
    Compare.Builder compare =
        Compare.newBuilder()
            .setKey(key(start))
            .setRangeEnd(
                switch (random.nextInt(40)) {
                  case 0 -> ByteString.EMPTY;
                  case 1 -> ByteString.copyFrom(new byte[1]);
                  default -> key(start + random.nextInt(-2, 40));
                })
            .setResultValue(random.nextInt(5));
    int operand = random.nextInt(6);
    switch (random.nextInt(6)) {
      case 0 -> compare.setTarget(Compare.CompareTarget.VERSION).setVersion(operand);
      case 1 -> compare.setTarget(Compare.CompareTarget.CREATE).setCreateRevision(operand);
      case 2 -> compare.setTarget(Compare.CompareTarget.MOD).setModRevision(operand);
      case 3 -> compare.setTarget(Compare.CompareTarget.LEASE).setLease(operand);
      case 4 ->
          compare
              .setTarget(Compare.CompareTarget.VALUE)
              .setValue(ByteString.copyFromUtf8("v" + operand));
      default -> compare.setTargetValue(random.nextInt(7)).setVersion(operand);
    }
    return compare.build();
  }

  private boolean naive(Compare compare) {
    KeyRange range = KeyRange.of(compare.getKey(), compare.getRangeEnd());
    List<StoredKeyValue> stored = state.range(RangeQuery.all(range), 0).kvs();
    return stored.isEmpty()
        ? CompareEvaluator.matchesMissingKey(compare)
        : stored.stream().allMatch(kv -> CompareEvaluator.matches(compare, kv));
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("k" + (10_010 + number));
  }
}
