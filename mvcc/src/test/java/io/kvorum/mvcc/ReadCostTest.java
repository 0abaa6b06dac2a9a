package io.kvorum.mvcc;

import static io.kvorum.mvcc.TestStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.ReadLimit;
import io.kvorum.mvcc.rocks.StateView;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Pins what the cost of a read may grow with (spec/mvcc.md §14). Each read must stay within the
/// same number of rows and bytes at two sizes of everything else.
class ReadCostTest {
  private static final int PAGE = 100;
  private static final String LARGE_VALUE = "v".repeat(4_000);
  private static final KeyRange PODS = KeyRange.prefix(bytes("pod/"));
  private static final RangeQuery HEAD =
      RangeQuery.all(KeyRange.prefix(bytes("queue/"))).withLimit(1);

  private TestStore store;

  @BeforeEach
  void open(@TempDir Path directory) {
    store = TestStore.in(directory);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {2_000, 20_000})
  void pagesAtAPastRevision_besideOtherWrites_readOnlyTheirKeys(int size) {
    putEach(size, i -> "pod/%06d".formatted(i), "v");
    long revision = store.store().currentRevision();
    putEach(size / 2, i -> i % 100 == 0 ? "pod/%06d-new".formatted(i) : "other/" + i, "v");

    assertPagesAreFlat(size, revision, 3 * PAGE);
  }

  @ParameterizedTest
  @ValueSource(ints = {20, 90})
  void pagesAtAPastRevision_afterLargeTransactions_readOnlyTheirKeys(int transactions) {
    putEach(2_000, i -> "pod/%06d".formatted(i), "v");
    long revision = store.store().currentRevision();
    inBatches(transactions, (txn, i) -> putAll(txn, 100, "other/" + i + "/"));

    assertPagesAreFlat(2_000, revision, 3 * PAGE + 10);
  }

  @ParameterizedTest
  @ValueSource(ints = {2_000, 10_000})
  void pagesAtAPastRevision_afterOneLargeDelete_readOnlyTheirKeys(int size) {
    putEach(2_000, i -> "pod/%06d".formatted(i), "v");
    store.write(txn -> putAll(txn, size, "other/"));
    long revision = store.store().currentRevision();
    store.write(txn -> txn.deleteRange(KeyRange.prefix(bytes("other/"))));

    assertPagesAreFlat(2_000, revision, 3 * PAGE + 10);
  }

  /// Lists the pods, and limits the rows of each page but the first.
  private void assertPagesAreFlat(int pods, long revision, int rowsPerPage) {
    RangeResult page = store.range(RangeQuery.all(PODS).withLimit(PAGE), revision);
    for (int listed = PAGE; listed < pods; listed += PAGE) {
      RangeQuery next = RangeQuery.all(PODS.after(page.kvs().getLast().key())).withLimit(PAGE);
      page = within(rowsPerPage, 20_000, txn -> txn.range(next, revision));

      assertThat(page.count()).isEqualTo(pods - listed);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {2_000, 10_000})
  void countAtAPastRevision_afterOneLargeTransaction_readsAFewRowsForEachKey(int size) {
    putEach(PAGE, i -> "pod/" + i, "v");
    long revision = store.store().currentRevision();
    store.write(txn -> putAll(txn, size, "other/"));

    long count = within(3 * PAGE + 10, 20_000, txn -> txn.count(PODS, revision));

    assertThat(count).isEqualTo(PAGE);
  }

  @ParameterizedTest
  @ValueSource(ints = {2_000, 10_000})
  void countAtAPastRevision_afterFewChanges_readsOnlyThoseAndAFewBlocks(int size) {
    store.write(txn -> putAll(txn, size, "pod/"));
    long revision = store.store().currentRevision();
    store.write(txn -> putAll(txn, 20, "pod/new"));

    long count = within(1_600, 20_000, txn -> txn.count(PODS, revision));

    assertThat(count).isEqualTo(size);
  }

  @ParameterizedTest
  @ValueSource(ints = {4_000, 10_000})
  void countOfTheLastKeysAtAPastRevision_afterThatOfAll_readsNoneOfTheOthers(int size) {
    store.write(txn -> putAll(txn, size, "pod/"));
    long revision = store.store().currentRevision();
    store.write(txn -> putAll(txn, size, "other/"));
    assertThat(store.range(RangeQuery.all(PODS).withLimit(1), revision).count()).isEqualTo(size);
    KeyRange last = PODS.after(bytes("pod/%06d".formatted(size - 11)));

    long count = within(50, 2_000, txn -> txn.count(last, revision));

    assertThat(count).isEqualTo(10);
  }

  @ParameterizedTest
  @ValueSource(ints = {2_000, 20_000})
  void historyOfQuietKeys_besideOtherWrites_readsOnlyTheirChanges(int size) {
    putEach(20, i -> "pod/" + i, "v");
    long from = store.store().currentRevision() + 1;
    putEach(size, i -> i % (size / 4) == 7 ? "pod/1" : "other/" + i % 500, LARGE_VALUE);
    store.delete("pod/2");

    HistorySlice slice =
        within(600, 100_000, txn -> txn.history(RangeSet.of(List.of(PODS)), from, 1_000, 4 << 20));

    assertThat(slice.changes()).hasSize(5);
    assertThat(slice.nextRevision()).isEqualTo(store.store().currentRevision() + 1);
  }

  @ParameterizedTest
  @ValueSource(ints = {500, 5_000})
  void historyOfManyQuietKeys_besideLargeValues_loadsNoneOfThose(int size) {
    putEach(10_000, i -> "pod/" + i, "v");
    long from = store.store().currentRevision() + 1;
    putEach(size, i -> "other/" + i % 50, LARGE_VALUE);

    HistorySlice slice =
        within(
            3 * size,
            200L * size,
            txn -> txn.history(RangeSet.of(List.of(PODS)), from, 1_000, 4 << 20));

    assertThat(slice).isEqualTo(new HistorySlice(List.of(), from + size));
  }

  @ParameterizedTest
  @ValueSource(ints = {20_000, 100_000})
  @Tag("full")
  void pageAtAPastRevision_afterKeysHaveBeenDeletedAndCompacted_skipsNoneOfThem(int size) {
    putEach(size, i -> "pod/%06d".formatted(i), "v");
    store.store().flush();
    inBatches(size, (txn, i) -> txn.deleteRange(TestStore.single("pod/%06d".formatted(i))));
    store.put("pod/live", "v");
    store.compact(store.store().currentRevision());
    store.compactPhysically();
    long revision = store.store().currentRevision();
    store.put("other", "v");
    store.delete("other");

    await()
        .atMost(Duration.ofMinutes(1))
        .pollInSameThread()
        .ignoreException(ReadLimit.ExceededException.class)
        .until(() -> within(10, 1_000, txn -> txn.count(PODS, revision)) == 1);
  }

  @ParameterizedTest
  @ValueSource(ints = {5_000, 50_000})
  void lastKeysOfARange_ofAnySize_readOnlyAFewBlocks(int size) {
    putEach(size, i -> "pod/%06d".formatted(i), "v");
    long revision = store.store().currentRevision();
    putEach(20, i -> "pod/new" + i, "v");
    RangeQuery last = RangeQuery.all(PODS).withSort(SortTarget.KEY, SortOrder.DESCEND).withLimit(2);

    RangeResult result = within(4_000, 200_000, txn -> txn.range(last, revision));

    assertThat(result.kvs().getFirst().key()).isEqualTo(bytes("pod/%06d".formatted(size - 1)));
    assertThat(result.count()).isEqualTo(size);
  }

  @ParameterizedTest
  @ValueSource(ints = {200, 2_000})
  void oldestOfLargeValues_ofAnyNumber_loadsOnlyItsValue(int size) {
    putEach(size, i -> "pod/" + i, LARGE_VALUE);
    RangeQuery oldest =
        RangeQuery.all(PODS).withSort(SortTarget.CREATE, SortOrder.ASCEND).withLimit(1);

    RangeResult result = within(size + 10, 100L * size + 5_000, txn -> txn.range(oldest, 0));

    assertThat(result.kvs().getFirst().value()).isEqualTo(bytes(LARGE_VALUE));
  }

  @ParameterizedTest
  @ValueSource(ints = {20, 200})
  void hotKeysAtAPastRevision_withAnyNumberOfVersions_takeAFewRowsEach(int versions) {
    putEach(PAGE, i -> "pod/" + i, "old");
    long revision = store.store().currentRevision();
    putEach(PAGE * versions, i -> "pod/" + i % PAGE, "v");

    RangeResult result = within(4 * PAGE, 40_000, txn -> txn.range(RangeQuery.all(PODS), revision));

    assertThat(result.kvs()).hasSize(PAGE).allMatch(kv -> kv.value().equals(bytes("old")));
  }

  /// A key takes up to 15 hops (mvcc-K5), each with four steps of the scan.
  @ParameterizedTest
  @ValueSource(ints = {5_000, 50_000})
  void hotKeysAtAPastRevision_behindOtherWrites_readABoundedPartOfThem(int size) {
    putEach(PAGE, i -> "pod/" + i, "old");
    long revision = store.store().currentRevision();
    putEach(size, i -> "other/" + i, "v");
    putEach(PAGE * 50, i -> "pod/" + i % PAGE, "v");

    RangeResult result =
        within(75 * PAGE, 700_000, txn -> txn.range(RangeQuery.all(PODS), revision));

    assertThat(result.kvs()).hasSize(PAGE).allMatch(kv -> kv.value().equals(bytes("old")));
  }

  @ParameterizedTest
  @ValueSource(ints = {10_000, 30_000})
  void hashOfTheStore_ofAnySize_scansOnlyTheEventsUpToTheNextMark(int size) {
    inBatches(size / 100, (txn, i) -> putAll(txn, 100, "pod/" + i + "/"));
    store.compact(10);

    int hash;
    try (ReadTxn txn = store.store().read()) {
      PinnedState pinned = txn.pinnedState();
      StateView rows = pinned.view().withLimit(limit(4_200, 400_000));
      hash = new StoreHasher(rows, pinned.state()).hashAll(pinned.eventHashes());
    }

    store.restart(); // forgets the sums
    assertThat(hash()).isEqualTo(hash);
  }

  @Test
  void hashOfTheStore_afterARollbackAndOtherChanges_isTheSameAsAfterARestart() {
    ApplyBatch abandoned = store.store().newBatch();
    TestStore.write(abandoned, txn -> putAll(txn, 5_000, "pod/"));
    TestStore.write(abandoned, txn -> putAll(txn, 1, "pod/"));
    abandoned.rollback();
    putEach(3, i -> "other/" + i, "v");
    store.compact(2);

    int hash = hash();

    store.restart();
    assertThat(hash()).isEqualTo(hash);
  }

  private int hash() {
    try (ReadTxn txn = store.store().read()) {
      return txn.hash();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1_000, 10_000})
  void headOfABusyQueue_afterAnyNumberOfItems_skipsOnlyThoseSinceTheLastRead(int consumed) {
    putEach(consumed + 5, ReadCostTest::item, "v");
    inBatches(consumed, (txn, i) -> txn.deleteRange(TestStore.single(item(i))));
    assertThat(store.range(HEAD, 0).count()).isEqualTo(5);

    for (int i = consumed; i < consumed + 50; i++) {
      store.put(item(i + 5), "v");
      store.delete(item(i));
      RangeResult head;
      try (ReadTxn txn = store.store().read()) {
        head = readHeadSkippingLittle(txn);
      }

      assertThat(head.kvs().getFirst().key()).isEqualTo(bytes(item(i + 1)));
      assertThat(head.count()).isEqualTo(5);
    }
  }

  @Test
  void headOfAQueue_inAnEarlierStateThanTheLastRead_skipsLittleAndIsThatStatesHead() {
    putEach(505, ReadCostTest::item, "v");
    inBatches(500, (txn, i) -> txn.deleteRange(TestStore.single(item(i))));

    try (ReadTxn earlier = store.store().read()) {
      store.delete(item(500));
      assertThat(store.range(HEAD, 0).count()).isEqualTo(4);

      assertThat(readHeadSkippingLittle(earlier).kvs().getFirst().key())
          .isEqualTo(bytes(item(500)));
    }
  }

  @Test
  void headOfAQueue_afterAPurge_isNoLongerRemembered() {
    putEach(505, ReadCostTest::item, "v");
    inBatches(500, (txn, i) -> txn.deleteRange(TestStore.single(item(i))));
    assertThat(store.range(HEAD, 0).count()).isEqualTo(5);

    store.apply(batch -> batch.purge(1));

    try (ReadTxn txn = store.store().read()) {
      assertThatThrownBy(() -> readHeadSkippingLittle(txn))
          .isInstanceOf(ReadLimit.ExceededException.class);
    }
  }

  /// The sizes lie around that of the ring of [ScanStarts], and the keys around its longest.
  @ParameterizedTest
  @CsvSource({"0, 0", "2047, 0", "2048, 0", "5000, 0", "0, 250", "0, 251", "0, 300"})
  void keyCreatedBeforeTheLastHead_afterAnyNumberOfOthers_isTheHead(int others, int padding) {
    String prefix = "queue/" + "x".repeat(padding);
    RangeQuery head = RangeQuery.all(KeyRange.prefix(bytes(prefix))).withLimit(1);
    store.put(prefix + "7", "v");
    assertThat(store.range(head, 0).count()).isEqualTo(1);
    assertThat(store.range(HEAD, 0).count()).isEqualTo(1);

    store.put(prefix + "3", "v");
    store.write(txn -> putAll(txn, others, "other/"));

    assertThat(store.range(head, 0).kvs().getFirst().key()).isEqualTo(bytes(prefix + "3"));
    assertThat(store.range(HEAD, 0).kvs().getFirst().key()).isEqualTo(bytes(prefix + "3"));
  }

  @Test
  void rangeWithAVeryLongStart_readAgain_hasNoEarlierKey() {
    String start = "x".repeat(300);
    store.put(start.substring(1), "earlier");
    store.put(start, "v");
    RangeQuery query = RangeQuery.all(KeyRange.prefix(bytes(start)));

    RangeResult first = store.range(query, 0);

    assertThat(first.count()).isEqualTo(1);
    assertThat(store.range(query, 0)).isEqualTo(first);
  }

  private static String item(int number) {
    return "queue/%06d".formatted(number);
  }

  private static RangeResult readHeadSkippingLittle(ReadTxn txn) {
    txn.setLimit(new ReadLimit(ReadLimit.Tier.DISK, 20, 2_000, 10));
    return txn.range(HEAD, 0);
  }

  /// The blocks describe the current keys, which can differ widely from those that are read.
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void randomRunsOfKeys_lastKeysAtRandomRevisions_equalTheEndOfThePlainRead(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    IntFunction<ByteString> key = i -> bytes("k%05d".formatted(i));
    for (int run = 0; run < 12; run++) {
      int first = random.nextInt(10_000);
      int end = first + random.nextInt(4_000);
      boolean deletes = run % 3 == 2;
      inBatches(
          1,
          (txn, unused) -> {
            if (deletes) {
              txn.deleteRange(KeyRange.of(key.apply(first), key.apply(end + 1)));
            } else {
              IntStream.rangeClosed(first, end).forEach(i -> txn.put(key.apply(i), bytes("v"), 0));
            }
          });
    }

    for (int round = 0; round < 60; round++) {
      long revision = random.nextLong(store.store().currentRevision() + 1);
      Optional<ByteString> end =
          Optional.of(key.apply(random.nextInt(14_000))).filter(unused -> random.nextInt(4) > 0);
      RangeQuery all = RangeQuery.all(new KeyRange(key.apply(random.nextInt(3_000)), end));
      int limit = 1 << random.nextInt(12);
      List<StoredKeyValue> expected = store.range(all, revision).kvs().reversed();

      assertThat(
              store.range(
                  all.withSort(SortTarget.KEY, SortOrder.DESCEND).withLimit(limit), revision))
          .isEqualTo(
              new RangeResult(
                  expected.subList(0, Math.min(limit, expected.size())),
                  expected.size() > limit,
                  expected.size()));
    }
  }

  /// The reads that depend on the history before them, or that choose between two methods.
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void randomChanges_pagesAndHistoriesOfRandomRanges_equalThePlainReads(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    // Most changes are to a few keys, so that some ranges are quiet and others are not.
    IntFunction<ByteString> key =
        unused -> bytes("k%03d".formatted(random.nextInt(random.nextInt(30) == 0 ? 400 : 10)));
    inBatches(
        5_000,
        (txn, i) -> {
          do {
            if (random.nextInt(4) == 0) {
              txn.deleteRange(KeyRange.single(key.apply(i)));
            } else {
              txn.put(key.apply(i), bytes(random.nextInt(50) == 0 ? LARGE_VALUE : "v" + i), 0);
            }
          } while (random.nextInt(5) == 0);
        });
    long compacted = random.nextInt(2, 1_000);
    store.compact(compacted);
    store.compactPhysically();

    for (int round = 0; round < 50; round++) {
      long revision = random.nextLong(compacted, round % 2 == 0 ? compacted + 2 : 3_000);
      List<KeyRange> ranges =
          Stream.generate(() -> randomRange(random)).limit(random.nextInt(1, 4)).toList();
      assertThat(historyOf(RangeSet.of(ranges), revision, random))
          .isEqualTo(NaiveStore.only(ranges, store.history(revision).changes()));
      KeyRange hot = KeyRange.of(bytes("k000"), bytes("k030"));
      assertThat(store.range(RangeQuery.all(hot), revision).kvs())
          .isEqualTo(
              IntStream.range(0, 30)
                  .mapToObj(i -> RangeQuery.all(KeyRange.single(bytes("k%03d".formatted(i)))))
                  .flatMap(one -> store.range(one, revision).kvs().stream())
                  .toList());
      for (int start = 0; start < 400; start += random.nextInt(60)) {
        KeyRange rest = new KeyRange(bytes("k%03d".formatted(start)), ranges.getFirst().end());
        assertThat(store.range(RangeQuery.all(rest).withLimit(1), revision).count())
            .isEqualTo(store.range(RangeQuery.all(rest), revision).kvs().size());
      }
    }
  }

  private static KeyRange randomRange(SplittableRandom random) {
    int start = random.nextInt(400);
    ByteString end = bytes("k%03d".formatted(start + random.nextInt(40)));
    return new KeyRange(
        bytes("k%03d".formatted(start)),
        random.nextInt(8) == 0 ? Optional.empty() : Optional.of(end));
  }

  private List<ChangeSet> historyOf(RangeSet keys, long from, SplittableRandom random) {
    List<ChangeSet> changes = new ArrayList<>();
    try (ReadTxn txn = store.store().read()) {
      for (long next = from; next <= txn.currentRevision(); ) {
        HistorySlice slice =
            txn.history(keys, next, random.nextInt(1, 40), random.nextInt(1, 20_000));
        changes.addAll(slice.changes());
        next = slice.nextRevision();
      }
    }
    return changes;
  }

  /// Runs a read that fails if it exceeds the limits, or steps over many of RocksDB's tombstones.
  private <T> T within(int rows, long bytes, Function<ReadTxn, T> read) {
    try (ReadTxn txn = store.store().read()) {
      txn.setLimit(limit(rows, bytes));
      return read.apply(txn);
    }
  }

  private static ReadLimit limit(int rows, long bytes) {
    return new ReadLimit(ReadLimit.Tier.DISK, rows, bytes, 10_000);
  }

  private static void putAll(WriteTxn txn, int count, String prefix) {
    for (int i = 0; i < count; i++) {
      txn.put(bytes("%s%06d".formatted(prefix, i)), bytes("v"), 0);
    }
  }

  private void putEach(int count, IntFunction<String> key, String value) {
    inBatches(count, (txn, i) -> txn.put(bytes(key.apply(i)), bytes(value), 0));
  }

  /// Runs `count` commands, each with a revision of its own.
  private void inBatches(int count, ObjIntConsumer<WriteTxn> command) {
    for (int first = 0; first < count; first += 500) {
      IntStream indexes = IntStream.range(first, Math.min(count, first + 500));
      store.apply(
          batch -> indexes.forEach(i -> TestStore.write(batch, txn -> command.accept(txn, i))));
    }
  }
}
