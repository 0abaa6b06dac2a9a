package io.kvorum.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.ReadLimit;
import io.kvorum.mvcc.rocks.ReadLimit.Tier;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReadLimitTest {
  private static final ReadLimit IN_MEMORY = new ReadLimit(Tier.MEMORY, 20, 10_000, 50);
  private static final RangeQuery ALL = RangeQuery.all(KeyRange.all());

  @TempDir Path directory;

  @Test
  void fewRowsInMemory_readWithinTheLimit_areReturned() {
    try (TestStore store = storeWith(10)) {
      assertThat(read(store, ALL, IN_MEMORY).kvs()).hasSize(10);
    }
  }

  @Test
  void manyRows_read_exceedTheLimit() {
    try (TestStore store = storeWith(30)) {
      assertExceeds(store, ALL);
    }
  }

  @Test
  void largeValue_read_exceedsTheLimit() {
    try (TestStore store = storeWith(0)) {
      store.put("large", "x".repeat(10_001));

      assertExceeds(store, ALL);
    }
  }

  @Test
  void emptyRangeFullOfTombstones_read_exceedsTheLimit() {
    try (TestStore store = storeWith(100)) {
      for (int i = 0; i < 100; i++) {
        store.delete("key" + i);
      }

      assertExceeds(store, ALL);
      assertThat(store.range(ALL, 0).kvs()).isEmpty();
    }
  }

  @Test
  void keyOnlyOnDisk_memoryOnlyRead_exceedsLimitUntilCached() {
    RangeQuery one = RangeQuery.all(KeyRange.single(ByteString.copyFromUtf8("key3")));
    try (TestStore store = storeWith(10)) {
      store.restart();

      assertExceeds(store, one);
      assertExceeds(store, ALL);

      // A compaction after the restart may replace the file between the two reads.
      assertThat(IntStream.range(0, 100).anyMatch(_ -> isCachedAfterRead(store, one))).isTrue();
    }
  }

  private static boolean isCachedAfterRead(TestStore store, RangeQuery query) {
    assertThat(read(store, query, new ReadLimit(Tier.DISK, 20, 10_000, 50)).kvs()).hasSize(1);
    try {
      return read(store, query, IN_MEMORY).kvs().size() == 1;
    } catch (ReadLimit.ExceededException _) {
      return false;
    }
  }

  private TestStore storeWith(int keys) {
    TestStore store = TestStore.in(directory);
    for (int i = 0; i < keys; i++) {
      store.put("key" + i, "value");
    }
    return store;
  }

  private static void assertExceeds(TestStore store, RangeQuery query) {
    assertThatThrownBy(() -> read(store, query, IN_MEMORY))
        .isInstanceOf(ReadLimit.ExceededException.class);
  }

  private static RangeResult read(TestStore store, RangeQuery query, ReadLimit limit) {
    try (ReadTxn txn = store.store().read()) {
      txn.setLimit(limit);
      return txn.range(query, 0);
    }
  }
}
