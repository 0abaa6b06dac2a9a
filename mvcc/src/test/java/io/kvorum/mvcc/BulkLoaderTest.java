package io.kvorum.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.SnapshotView;
import io.kvorum.mvcc.rocks.ValueTable;
import io.kvorum.mvcc.sort.ExternalSorter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class BulkLoaderTest {
  private static final long COMPACTED = 40;
  private static final StoreOptions OPTIONS =
      TestStore.SMALL.withTargetBlockKeys(4).withSpillThresholdBytes(3_000);

  @TempDir private Path directory;

  static LongStream seeds() {
    return LongStream.range(0, 10);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void supersededVersionsAndLaterChanges_loadedSortedOrNot_yieldTheSameRows(long seed) {
    assertThat(load(seed, true)).isEqualTo(load(seed, false));
  }

  /// Returns all rows but the block counts, whose boundaries depend on the order of the keys.
  private List<String> load(long seed, boolean sortsKeys) {
    try (MvccStore store = MvccStore.open(directory.resolve("sorted-" + sortsKeys), OPTIONS);
        BulkLoader loader = new BulkLoader(store, COMPACTED)) {
      if (sortsKeys) {
        loader.sortKeysIn(directory.resolve("sort"));
      }
      loadRandomChanges(loader, new Random(seed), seed % 2 == 0 ? COMPACTED : COMPACTED + 30);
      List<String> rows = new ArrayList<>();
      try (ReadTxn txn = store.read()) {
        assertThat(txn.count(KeyRange.all(), store.currentRevision()))
            .isEqualTo(store.liveKeyCount());
      }
      try (SnapshotView view = store.database().newSnapshotView()) {
        assertThat(new CheckpointVerifier(view, () -> {}).findAlteration()).isEmpty();
        for (ColumnFamily family : EnumSet.complementOf(EnumSet.of(ColumnFamily.COUNT))) {
          try (RowCursor cursor = view.scan(family, new byte[0], null)) {
            for (; cursor.isValid(); cursor.next()) {
              HexFormat hex = HexFormat.of();
              rows.add(family + hex.formatHex(cursor.key()) + "=" + hex.formatHex(cursor.value()));
            }
          }
        }
      }
      return rows;
    }
  }

  private static void loadRandomChanges(BulkLoader loader, Random random, long lastRevision) {
    for (long revision = 2; revision <= lastRevision; revision++) {
      int changes = revision == COMPACTED ? 60 : random.nextInt(1, 10);
      for (int sub = 0; sub < changes; sub++) {
        int id = random.nextInt(60);
        int padding = id % 10 == 0 ? ExternalSorter.MAX_KEY_BYTES : 0;
        ByteString key = TestStore.bytes(id + "k".repeat(padding));
        byte[] bytes = new byte[random.nextInt(3) == 0 ? ValueTable.MIN_VALUE_BYTES : id];
        random.nextBytes(bytes);
        ByteString value = ByteString.copyFrom(bytes);
        long lease = random.nextInt(3);
        boolean isDelete = random.nextInt(4) == 0;
        if (revision > COMPACTED) {
          Revision at = new Revision(revision, sub);
          if (!isDelete || !loader.delete(at, key)) {
            var _ = loader.put(at, key, value, lease);
          }
        } else if (isDelete) {
          loader.restoreDelete(key, revision);
        } else {
          loader.restore(new StoredKeyValue(key, value, 2, revision, sub + 1, lease));
        }
      }
    }
    loader.finish();
  }

  @Test
  void sortedKeys_loaded_progressContinuesAfterTheLastIsAdded() {
    List<Long> progress = new ArrayList<>();
    try (MvccStore store = MvccStore.open(directory.resolve("db"), TestStore.SMALL);
        BulkLoader loader = new BulkLoader(store, COMPACTED, progress::add)) {
      loader.sortKeysIn(directory.resolve("sort"));
      ByteString value = ByteString.copyFrom(new byte[2_000]);
      for (int i = 0; i < 3_000; i++) {
        loader.restore(new StoredKeyValue(TestStore.bytes("k" + i), value, 2, 2, 1, 0));
      }
      int reports = progress.size();

      loader.finish();

      assertThat(reports).isPositive().isLessThan(progress.size() - 1);
      assertThat(progress).isSorted().endsWith(store.sizeBytes());
    }
  }
}
