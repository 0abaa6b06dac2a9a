package io.kvorum.mvcc;

import static io.kvorum.mvcc.TestStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VersionReaderTest {
  private static final int MANY = 3_000;

  @TempDir private Path directory;
  private TestStore store;
  private int steps;

  @BeforeEach
  void open() {
    store = TestStore.in(directory);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void largeRevisions_scanChanges_resumesWithinThem() {
    putMany();
    store.write(txn -> txn.deleteRange(KeyRange.all()));

    List<String> changes = changes(Optional.empty());

    List<String> expected = new ArrayList<>();
    IntStream.range(0, MANY).forEach(i -> expected.add(key(i) + "@2=v"));
    IntStream.range(0, MANY).forEach(i -> expected.add(key(i) + "@3"));
    assertThat(changes).isEqualTo(expected.reversed());
    assertThat(steps).isGreaterThan(4);
  }

  @Test
  @Tag("slow")
  void keyChangedManyTimesInOneRevision_scanChanges_resumesOnItsChain() {
    store.write(
        txn -> IntStream.range(0, MANY).forEach(i -> txn.put(bytes("k"), bytes("" + i), 0)));

    List<String> changes = changes(Optional.of("k"));

    assertThat(changes)
        .isEqualTo(IntStream.range(0, MANY).mapToObj(i -> "k@2=" + i).toList().reversed());
    assertThat(steps).isGreaterThan(2);
  }

  @Test
  void manyChangesToOtherKeys_scanChangesOfOneKey_takesOneStep() {
    store.put("a", "1");
    putMany();
    store.delete("a");

    assertThat(changes(Optional.of("a"))).containsExactly("a@4", "a@2=1");
    assertThat(steps).isOne();
  }

  @Test
  void largeValues_scanChanges_endsStepsByTheBytesLoaded() {
    IntStream.range(0, 6).forEach(i -> store.put("k", "x".repeat(1 << 20)));

    assertThat(changes(Optional.empty())).hasSize(6);
    assertThat(steps).isEqualTo(2);
  }

  @Test
  void compactedStore_scanChanges_endsWithTheEventsAtTheCompactRevision() {
    store.put("k", "1");
    store.delete("k");
    store.put("k", "2");
    store.compact(3);
    store.defragment();

    assertThat(changes(Optional.of("k"))).containsExactly("k@4=2", "k@3");
    assertThat(changes(Optional.empty())).containsExactly("k@4=2", "k@3");
  }

  @Test
  void restoredStore_scanChanges_omitsThePlaceholder() {
    BulkLoader loader = new BulkLoader(store.store(), 9);
    loader.restore(new StoredKeyValue(bytes("old"), bytes("1"), 4, 4, 1, 0));
    loader.restore(new StoredKeyValue(bytes("k"), bytes("2"), 5, 9, 3, 0));
    loader.delete(new Revision(10, 0), bytes("k"));
    loader.finish();

    assertThat(changes(Optional.empty())).containsExactly("k@10", "k@9=2");
    assertThat(changes(Optional.of("k"))).containsExactly("k@10", "k@9=2");
    assertThat(changes(Optional.of("old"))).isEmpty();
  }

  @Test
  void liveAndDeletedKeys_scanKeys_visitsEachChangedKeyOnce() {
    putMany();
    store.write(txn -> txn.deleteRange(TestStore.range(key(700), key(2_900))));
    store.put(key(3), "w");
    store.put(key(1_000), "w");

    assertThat(keysChangedAfter(1))
        .isEqualTo(IntStream.range(0, MANY).mapToObj(VersionReaderTest::key).toList());
    assertThat(steps).isGreaterThan(2);
    assertThat(keysChangedAfter(3)).containsExactly(key(3), key(1_000));
  }

  @Test
  void compactedRevision_scanKeys_fails() {
    store.put("k", "1");
    store.delete("k");
    store.compact(3);

    assertThatThrownBy(() -> keysChangedAfter(2)).isInstanceOf(RevisionOutOfRangeException.class);
  }

  private void putMany() {
    store.write(
        txn -> IntStream.range(0, MANY).forEach(i -> txn.put(bytes(key(i)), bytes("v"), 0)));
  }

  private static String key(int number) {
    return "k%04d".formatted(number);
  }

  /// Returns `key@revision=value` for a put and `key@revision` for a delete.
  private List<String> changes(Optional<String> key) {
    List<String> changes = new ArrayList<>();
    Predicate<StoredVersion> visitor =
        change ->
            changes.add(
                change.key().toStringUtf8()
                    + "@"
                    + change.modRevision()
                    + (change.isLive() ? "=" + change.load().value().toStringUtf8() : ""));
    Optional<Revision> end = Optional.of(Revision.endOf(store.store().currentRevision()));
    for (steps = 0; end.isPresent(); steps++) {
      try (ReadTxn txn = store.store().read()) {
        end =
            key.isPresent()
                ? txn.versions().scanChanges(bytes(key.get()), 1, end.get(), visitor)
                : txn.versions().scanChanges(1, end.get(), visitor);
      }
    }
    return changes;
  }

  private List<String> keysChangedAfter(long revision) {
    List<String> keys = new ArrayList<>();
    Optional<ByteString> start = Optional.of(ByteString.EMPTY);
    for (steps = 0; start.isPresent(); steps++) {
      try (ReadTxn txn = store.store().read()) {
        KeyRange rest = new KeyRange(start.get(), Optional.empty());
        start = txn.versions().scanKeys(rest, revision, key -> keys.add(key.key().toStringUtf8()));
      }
    }
    return keys;
  }
}
