package io.kvorum.mvcc;

import static io.kvorum.mvcc.TestStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.SnapshotView;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Restores stores from a backup of the naive model and compares them with the model (spec/mvcc.md
/// §11.6).
@Tag("slow")
class RestoredStoreIT {
  private static final int SEEDS = 12;
  private static final int ENTRIES = 600;
  private static final StoreOptions OPTIONS =
      TestStore.SMALL.withTargetBlockKeys(4).withSpillThresholdBytes(300);

  @TempDir private Path directory;

  @Test
  void randomHistory_restored_matchesModelAndAcceptsWrites() {
    for (int seed = 0; seed < SEEDS; seed++) {
      LogScript script = new LogScript(seed);
      NaiveStore model = new NaiveStore();
      for (int i = 1; i <= ENTRIES; i++) {
        model.apply(script.entry(i));
      }
      Path restored = directory.resolve("seed-" + seed);
      boolean sortsKeys = seed % 2 == 0;
      load(
          restored,
          model.compacted(),
          load -> {
            if (sortsKeys) {
              load.sortKeysIn(restored.resolve("sort"));
            }
            restore(model, load);
          });
      try (TestStore store = TestStore.in(restored, OPTIONS)) {
        assertMatchesModel(model, store, seed);
        for (int i = ENTRIES + 1; i <= 2 * ENTRIES; i++) {
          applyToBoth(model, script.entry(i), store);
        }
        store.compactPhysically();
        store.restart();
        assertMatchesModel(model, store, seed);
      }
    }
  }

  /// Loads a store in many small batches.
  private static void load(Path directory, long compacted, Consumer<BulkLoader> content) {
    try (MvccStore store = MvccStore.open(directory, OPTIONS);
        BulkLoader load = new BulkLoader(store, compacted)) {
      content.accept(load);
      load.finish();
    }
  }

  /// Restores the live key-values and events of the compacted revision, then the later changes.
  private static void restore(NaiveStore model, BulkLoader load) {
    long compacted = model.compacted();
    if (compacted > 0) {
      model.stateAt(compacted).values().stream()
          .filter(keyValue -> keyValue.modRevision() < compacted)
          .forEach(load::restore);
      eventsOf(model.eventsFrom(compacted), compacted)
          .forEach(event -> restore(event, compacted, load));
    }
    for (ChangeSet set : model.eventsFrom(Math.max(1, compacted + 1))) {
      for (int sub = 0; sub < set.changes().size(); sub++) {
        replay(set.changes().get(sub), new Revision(set.revision(), sub), load);
      }
    }
  }

  private static void restore(Change event, long compacted, BulkLoader load) {
    switch (event.kind()) {
      case PUT -> load.restore(event.keyValue());
      case DELETE -> load.restoreDelete(event.keyValue().key(), compacted);
    }
  }

  private static void replay(Change change, Revision at, BulkLoader load) {
    StoredKeyValue keyValue = change.keyValue();
    switch (change.kind()) {
      case PUT ->
          assertThat(load.put(at, keyValue.key(), keyValue.value(), keyValue.lease()))
              .isEqualTo(keyValue);
      case DELETE -> assertThat(load.delete(at, keyValue.key())).isTrue();
    }
  }

  private static void replay(List<ChangeSet> changes, ApplyBatch batch) {
    for (ChangeSet set : changes) {
      TestStore.write(batch, txn -> set.changes().forEach(change -> replay(change, txn)));
    }
  }

  private static void replay(Change change, WriteTxn txn) {
    StoredKeyValue keyValue = change.keyValue();
    switch (change.kind()) {
      case PUT -> txn.put(keyValue.key(), keyValue.value(), keyValue.lease());
      case DELETE -> txn.deleteRange(KeyRange.single(keyValue.key()));
    }
  }

  private static void applyToBoth(NaiveStore model, LogScript.Entry entry, TestStore store) {
    long head = model.currentRevision();
    long compacted = model.compacted();
    model.apply(entry);
    if (model.compacted() > compacted) {
      store.compact(model.compacted());
    } else {
      store.apply(batch -> replay(model.eventsFrom(head + 1), batch));
    }
  }

  private static List<Change> eventsOf(List<ChangeSet> sets, long revision) {
    return !sets.isEmpty() && sets.getFirst().revision() == revision
        ? sets.getFirst().changes()
        : List.of();
  }

  private static void assertMatchesModel(NaiveStore model, TestStore store, int seed) {
    try (SnapshotView rows = store.store().database().newSnapshotView()) {
      assertThat(new CheckpointVerifier(rows, () -> {}).findAlteration()).isEmpty();
    }
    long compacted = model.compacted();
    assertThat(store.store().currentRevision())
        .as("seed %d", seed)
        .isEqualTo(model.currentRevision());
    assertThat(store.store().compactedRevision()).isEqualTo(compacted);
    assertThat(store.store().liveKeyCount()).isEqualTo(model.liveKeys());
    try (ReadTxn txn = store.store().read()) {
      assertThat(txn.pinnedState().state().logicalBytes()).isEqualTo(model.logicalBytes(0));
      RangeQuery query = RangeQuery.all(KeyRange.all());
      for (long revision = Math.max(1, compacted);
          revision <= model.currentRevision();
          revision++) {
        assertThat(txn.range(query, revision))
            .as(
                "seed %d, revision %d of [%d, %d]",
                seed, revision, compacted, model.currentRevision())
            .isEqualTo(model.read(query, revision));
        assertThat(txn.count(KeyRange.all(), revision))
            .isEqualTo(model.read(query, revision).count());
        assertThat(txn.metadata(revision)).isEmpty();
      }
      assertThat(txn.usage(KeyRange.all()).bytes()).isEqualTo(model.liveBytes(KeyRange.all()));
      assertThat(txn.hashKv(0).hash()).isEqualTo(model.hashKv(model.currentRevision()));
      assertThat(txn.hash()).isEqualTo(model.hash(txn.pinnedState().view()));
    }
    assertThat(store.history(Math.max(1, compacted + 1)).changes())
        .as("seed %d", seed)
        .isEqualTo(model.eventsFrom(Math.max(1, compacted + 1)));
  }

  @Test
  void compactedRevisionWithoutEvents_watched_hasNoGap() {
    load(
        directory,
        40,
        load -> load.restore(new StoredKeyValue(bytes("a"), bytes("1"), 7, 9, 3, 0)));
    try (TestStore store = TestStore.in(directory)) {
      store.put("a", "2");

      assertThat(store.store().currentRevision()).isEqualTo(41);
      assertThat(store.keyValues(40)).containsExactly("a=1");
      assertThat(store.history(40).changes()).extracting(ChangeSet::revision).contains(40L, 41L);
      assertThat(store.range(RangeQuery.all(KeyRange.all()), 0).kvs())
          .containsExactly(new StoredKeyValue(bytes("a"), bytes("2"), 7, 41, 4, 0));
    }
  }

  @Test
  void versionsSurvivingCompaction_restored_areCountedOnce() {
    List<StoredKeyValue> versions = new ArrayList<>();
    for (int i = 1; i <= 3; i++) {
      versions.add(new StoredKeyValue(bytes("a"), bytes("v".repeat(i)), 2, 1 + i, i, 7));
    }
    load(
        directory,
        9,
        load -> {
          versions.forEach(load::restore);
          load.restore(new StoredKeyValue(bytes("b"), ByteString.EMPTY, 5, 5, 1, 7));
          load.restoreDelete(bytes("b"), 6);
        });
    try (TestStore store = TestStore.in(directory)) {
      assertThat(store.keyValues(0)).containsExactly("a=vvv");
      assertThat(store.store().liveKeyCount()).isEqualTo(1);
      assertThat(store.store().attachedKeys(7)).containsExactly(bytes("a"));
      assertThat(store.hashKv(0).hash()).isNotZero();
    }
  }
}
