package io.kvorum.mvcc;

import static io.kvorum.mvcc.TestStore.bytes;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.mvcc.rocks.RevisionMetadata.Cause;
import io.kvorum.mvcc.rocks.ValueTable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Checks an undo window that has skipped revisions (spec/mvcc.md §11.9) against a copy of the keys
/// at each revision.
class SkippedRevisionsTest {
  private static final List<String> KEYS = List.of("a", "b", "c", "d");

  @TempDir private Path directory;
  private TestStore store;
  private final NavigableMap<Long, Map<String, String>> states =
      new TreeMap<>(Map.of(1L, Map.of()));
  private final NavigableMap<Long, String> changedKeys = new TreeMap<>();
  private long requestedStart = 1;

  @BeforeEach
  void open() {
    store = TestStore.in(directory.resolve("db"), TestStore.SMALL.withUndoWindow());
  }

  @AfterEach
  void close() {
    store.close();
  }

  static LongStream seeds() {
    long first = Long.getLong("kvorum.seed", 1);
    return LongStream.range(first, first + (Boolean.getBoolean("kvorum.exhaustive") ? 200 : 5));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void randomWritesSkipsAndTrims_windowIsRead_hasEveryRetainedState(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int step = 0; step < 60; step++) {
      switch (random.nextInt(20)) {
        case 0, 1, 2 -> skip(1L << random.nextInt(41));
        case 3 -> store.compact(states.lastKey());
        case 4 -> trim(anyRetained(random), random.nextBoolean());
        case 5 -> store.compactPhysically();
        case 6 -> store.restart();
        default -> write(random);
      }
      checkWindow(random);
    }
  }

  @Test
  void skippedRevisions_changesAreStreamedAcrossThem_areReportedAsCompacted() {
    write(new SplittableRandom(1));
    skip(100);

    try (ReadTxn txn = store.store().read()) {
      assertThatThrownBy(() -> txn.forEachChange(1, (_, _) -> true))
          .isInstanceOf(RevisionOutOfRangeException.class);
    }
  }

  private static RevisionMetadata metadataOf(long revision) {
    return new RevisionMetadata(revision, "", Cause.REQUEST);
  }

  private void write(SplittableRandom random) {
    long revision = states.lastKey() + 1;
    Map<String, String> keys = new TreeMap<>(states.lastEntry().getValue());
    String key = KEYS.get(random.nextInt(KEYS.size()));
    String value = revision + "x".repeat(random.nextBoolean() ? 0 : ValueTable.MIN_VALUE_BYTES);
    boolean deletes = keys.containsKey(key) && random.nextInt(3) == 0;
    store.apply(batch -> {
      WriteTxn txn = batch.beginWrite(metadataOf(revision));
      if (deletes) {
        txn.deleteRange(TestStore.single(key));
        keys.remove(key);
      } else {
        txn.put(bytes(key), bytes(value), 0);
        keys.put(key, value);
      }
      txn.end();
    });
    states.put(revision, keys);
    changedKeys.put(revision, key);
  }

  private void skip(long amount) {
    long revision = states.lastKey() + amount;
    store.apply(batch -> batch.skipTo(revision, metadataOf(revision)));
    states.put(revision, states.lastEntry().getValue());

    assertThat(store.store().compactedRevision()).isEqualTo(revision);
    assertThat(store.store().historyBytes()).isZero();
    assertThatThrownBy(() -> store.keyValues(revision - 1))
        .isInstanceOf(RevisionOutOfRangeException.class);
  }

  private void trim(long start, boolean purges) {
    if (purges) {
      store.apply(batch -> batch.purge(start));
    } else {
      store.store().undoWindow().trim(start, -1);
      store.apply(_ -> {});
    }
    store.compactPhysically();
    requestedStart = Math.max(requestedStart, start);
  }

  /// Returns a used revision in the window, or the one before it, which may have been skipped.
  private long anyRetained(SplittableRandom random) {
    List<Long> used = List.copyOf(states.tailMap(oldest()).keySet());
    return Math.max(oldest(), used.get(random.nextInt(used.size())) - random.nextInt(2));
  }

  private long oldest() {
    return Math.max(1, store.store().undoWindow().start());
  }

  private void checkWindow(SplittableRandom random) {
    assertThat(oldest())
        .isIn(states.keySet())
        .isLessThanOrEqualTo(states.ceilingKey(requestedStart));
    long revision = anyRetained(random);
    var expected = requireNonNull(states.floorEntry(revision));
    try (ReadTxn txn = store.store().read()) {
      assertThat(txn.lastUsedRevision(revision)).isEqualTo(expected.getKey());
      assertThat(txn.metadata(revision))
          .isEqualTo(
              Optional.of(expected.getKey())
                  .filter(it -> it > 1)
                  .map(SkippedRevisionsTest::metadataOf));
      for (String key : KEYS) {
        assertThat(
                txn.versions()
                    .chain(bytes(key))
                    .at(revision)
                    .map(it -> it.load().value().toStringUtf8()))
            .isEqualTo(Optional.ofNullable(expected.getValue().get(key)));
      }
      assertThat(changesUpTo(txn, revision))
          .containsExactlyElementsOf(
              changedKeys.subMap(oldest(), true, revision, true).descendingMap().entrySet());
      long bytes = random.nextLong(store.store().undoWindow().bytes() + 1);
      assertThat(txn.undoWindowStartFor(bytes)).isLessThanOrEqualTo(txn.compactedRevision());
    }
  }

  private static List<Map.Entry<Long, String>> changesUpTo(ReadTxn txn, long revision) {
    List<Map.Entry<Long, String>> changes = new ArrayList<>();
    Optional<Revision> rest =
        txn.versions()
            .scanChanges(
                1,
                Revision.endOf(revision),
                change ->
                    changes.add(Map.entry(change.modRevision(), change.key().toStringUtf8())));
    assertThat(rest).isEmpty();
    return changes;
  }
}
