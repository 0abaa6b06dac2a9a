package io.kvorum.mvcc.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.RecordEncoder.ValueField;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares the block counters with a set of keys (spec/mvcc.md §9, §12 case 29).
class BlockCountsTest {
  private static final int TARGET = 4;

  @TempDir private Path directory;
  private StateDb db;
  private StateBatch batch;
  private BlockCountTracker tracker;
  private final TreeMap<String, Integer> model = new TreeMap<>(); // value sizes
  private int puts;

  @BeforeEach
  void open() {
    db =
        StateDb.open(
            directory, new StateDbOptions(64 << 20, Path.of(System.getProperty("java.io.tmpdir"))));
    batch = new StateBatch(db);
    tracker = new BlockCountTracker(batch, TARGET);
  }

  @AfterEach
  void close() {
    batch.close();
    db.close();
  }

  @Test
  void keysAddedAndRemoved_randomRangeCounts_areAlwaysExact() {
    SplittableRandom random = new SplittableRandom(17);
    for (int step = 0; step < 6000; step++) {
      // The key count alternately grows and shrinks so that blocks and chunks split and merge.
      boolean grow = random.nextInt(10) < ((step / 1500) % 2 == 0 ? 8 : 2);
      change(key(random), grow);
      checkRange(random, tracker.current());
      if (step % 97 == 0) {
        commit();
      }
    }
    assertThat(model).isNotEmpty();
  }

  @Test
  void allKeysDeleted_fences_mergeBackIntoOne() {
    for (int i = 0; i < 2000; i++) {
      change(text(i), true);
    }
    commit();
    int blocks = rows().size();
    for (int i = 0; i < 2000; i++) {
      change(text(i), false);
    }
    commit();

    assertThat(blocks).isGreaterThan(200);
    assertThat(rows()).containsExactly("=0");
  }

  @Test
  void longKeys_split_fencesAreShortAndCountsAreExact() {
    SplittableRandom random = new SplittableRandom(17);
    for (int i = 0; i < 300; i++) {
      // Keys with the same first part differ only after the padding.
      String prefix = text(i) + "x".repeat(2_000);
      change(prefix + "a", true);
      change(prefix + "b", true);
      checkRange(random, tracker.current());
    }
    commit();

    assertThat(rows()).hasSizeGreaterThan(50).allMatch(row -> row.length() < 20);
  }

  @Test
  void publishedCounts_keysChangeLater_areUnaffected() {
    for (int i = 0; i < 500; i += 2) {
      change(text(i), true);
    }
    commit();
    BlockCounts published = tracker.publish();
    try (SnapshotView view = db.newSnapshotView()) {
      for (int i = 1; i < 500; i += 2) {
        change(text(i), true);
      }
      commit();

      assertThat(published.count(view, new byte[0], null)).isEqualTo(250);
      assertThat(published.count(view, bytes(text(100)), bytes(text(200)))).isEqualTo(50);
    }
    assertThat(tracker.publish().count(batch, new byte[0], null)).isEqualTo(500);
  }

  @Test
  void rangeEndsAtFences_counted_isExact() {
    for (int i = 0; i < 300; i++) {
      change(text(i), true);
    }
    commit();
    List<byte[]> fences = new ArrayList<>();
    try (RowCursor cursor = batch.scan(ColumnFamily.COUNT, new byte[0], null)) {
      for (; cursor.isValid(); cursor.next()) {
        fences.add(cursor.key());
      }
    }
    for (byte[] from : fences) {
      for (byte[] end : fences) {
        check(tracker.current(), text(from), text(end));
      }
      check(tracker.current(), text(from), null);
    }
  }

  @Test
  void sameOperations_withReloads_yieldSameFences() {
    SplittableRandom first = new SplittableRandom(23);
    for (int i = 0; i < 3000; i++) {
      change(key(first), first.nextInt(5) < 3);
    }
    commit();
    List<String> expected = rows();

    wipe();
    SplittableRandom second = new SplittableRandom(23);
    for (int i = 0; i < 3000; i++) {
      change(key(second), second.nextInt(5) < 3);
      if (i % 100 == 0) {
        commit();
        tracker = new BlockCountTracker(batch, TARGET);
      }
    }
    commit();

    assertThat(rows()).isEqualTo(expected);
  }

  @Test
  void changesReverted_countsMatchLastPublished() {
    for (int i = 0; i < 100; i++) {
      change(text(i), true);
    }
    commit();
    TreeMap<String, Integer> before = new TreeMap<>(model);
    for (int i = 0; i < 100; i += 3) {
      change(text(i), false);
    }
    batch.rollback();
    tracker.revert();
    model.clear();
    model.putAll(before);

    check(tracker.current(), text(10), text(90));
    change(text(1), false);
    check(tracker.current(), "", null);
  }

  /// Puts or deletes a key. The value's size differs from one put to the next.
  private void change(String key, boolean isPut) {
    byte[] bytes = bytes(key);
    if (isPut) {
      int size = puts++ % 23;
      ByteString value = ByteString.copyFrom(new byte[size]);
      StoredRecord record =
          RecordEncoder.forRevision(2, 0, -1).encodePut(null, ValueField.inline(value), 0);
      batch.put(ColumnFamily.LATEST, bytes, record.bytes());
      Integer oldSize = model.put(key, size);
      if (oldSize == null) {
        tracker.onKeyCreated(bytes, size);
      } else {
        tracker.onValueResized(bytes, size - oldSize);
      }
    } else if (model.containsKey(key)) {
      batch.remove(ColumnFamily.LATEST, bytes);
      tracker.onKeyRemoved(bytes, model.remove(key));
    }
  }

  private void commit() {
    tracker.flush();
    batch.write(StateRecord.EMPTY);
    tracker.publish();
  }

  private void wipe() {
    for (String key : List.copyOf(model.keySet())) {
      change(key, false);
    }
    commit();
  }

  private void checkRange(SplittableRandom random, BlockCounts counts) {
    check(counts, key(random), random.nextInt(8) == 0 ? null : key(random));
  }

  private void check(BlockCounts counts, String from, @Nullable String end) {
    long keys = 0;
    for (Map.Entry<String, Integer> entry : model.tailMap(from).entrySet()) {
      if (end == null || entry.getKey().compareTo(end) < 0) {
        keys++;
      }
    }
    byte[] endKey = end == null ? null : bytes(end);
    assertThat(counts.count(batch, bytes(from), endKey)).as("[%s, %s)", from, end).isEqualTo(keys);
    BlockCounts.Block block = counts.blockAt(bytes(from));
    assertThat(block.preceding()).isEqualTo(usage(model.headMap(text(block.start()))));
    assertThat(block.preceding().plus(block.usage()))
        .isEqualTo(usage(block.end() == null ? model : model.headMap(text(block.end()))));
    assertThat(counts.total()).isEqualTo(usage(model));
  }

  private static KeyUsage usage(Map<String, Integer> valueSizes) {
    long bytes = 0;
    for (Map.Entry<String, Integer> entry : valueSizes.entrySet()) {
      bytes += entry.getKey().length() + entry.getValue();
    }
    return new KeyUsage(valueSizes.size(), bytes);
  }

  private List<String> rows() {
    List<String> rows = new ArrayList<>();
    try (RowCursor cursor = batch.scan(ColumnFamily.COUNT, new byte[0], null)) {
      for (; cursor.isValid(); cursor.next()) {
        rows.add(text(cursor.key()) + "=" + cursor.value()[0]);
      }
    }
    return rows;
  }

  private static String key(SplittableRandom random) {
    return text(random.nextInt(800));
  }

  private static String text(int i) {
    return "k%04d".formatted(i);
  }

  private static String text(byte[] key) {
    return new String(key, StandardCharsets.UTF_8);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
