package io.kvorum.mvcc;

import static io.kvorum.mvcc.TestStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.ColumnFamily;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UndoWindowTest {
  private static final long ALL = Long.MAX_VALUE;

  @TempDir private Path directory;
  private TestStore store;

  @BeforeEach
  void open() {
    store = TestStore.in(directory.resolve("db"), TestStore.SMALL.withUndoWindow());
  }

  @AfterEach
  void close() {
    store.close();
  }

  private UndoWindow window() {
    return store.store().undoWindow();
  }

  private void trim(long wanted, long required) {
    window().trim(wanted, required);
    store.apply(_ -> {});
    store.compactPhysically();
  }

  private Optional<String> valueAt(String key, long revision) {
    try (ReadTxn txn = store.store().read()) {
      return txn.versions()
          .chain(bytes(key))
          .at(revision)
          .map(version -> version.load().value().toStringUtf8());
    }
  }

  @Test
  void compactedHistory_read_isHiddenFromClientsAndFromTheQuota() {
    store.put("a", "x".repeat(3_000));
    store.delete("a");
    store.put("b", "y");

    store.compact(4);
    store.defragment();
    store.restart();

    assertThat(valueAt("a", 2)).contains("x".repeat(3_000));
    assertThatThrownBy(() -> store.keyValues(2)).isInstanceOf(RevisionOutOfRangeException.class);
    assertThat(store.store().historyBytes()).isZero();
    assertThat(window().bytes()).isEqualTo(48 + 1 + 3_000);
    assertThat(RowDump.of(store.store(), ColumnFamily.DELETED)).isEmpty();
  }

  @Test
  void retiredTombstone_keyCreatedAgain_keepsItsEarlierLife() {
    store.put("a", "first");
    store.delete("a");
    store.put("b", "y");
    store.compact(4);
    store.compactPhysically();

    store.put("a", "second");

    assertThat(valueAt("a", 2)).contains("first");
    assertThat(valueAt("a", 4)).isEmpty();
  }

  @Test
  void heldRevision_trimmed_staysUntilItExpiresOrMustGo() {
    IntStream.range(0, 6).forEach(i -> store.put("a", "v" + i));
    store.compact(7);
    window().hold(3);

    trim(ALL, -1);
    assertThat(window().start()).isEqualTo(3);
    window().expireHolds();
    trim(ALL, 4);
    assertThat(window().start()).isEqualTo(4);
    window().expireHolds();
    trim(ALL, 4);
    assertThat(window().start()).isEqualTo(7);
    assertThatThrownBy(() -> valueAt("a", 6)).isInstanceOf(RevisionOutOfRangeException.class);
  }

  /// Values of 3,000 bytes are in blob files, and those of 1,500 in the history.
  @ParameterizedTest
  @ValueSource(ints = {1_500, 3_000})
  void longWindow_leftOutOfACheckpoint_takesNoSpaceThereAndStaysInTheStore(int valueBytes)
      throws IOException {
    SplittableRandom random = new SplittableRandom(1);
    byte[] value = new byte[valueBytes];
    store.put("deleted", "old");
    store.delete("deleted");
    for (int i = 0; i < 1_000; i++) {
      random.nextBytes(value);
      ByteString key = bytes(i % 100 == 0 ? "once" + i : "often");
      store.write(txn -> txn.put(key, ByteString.copyFrom(value), 0));
    }
    store.compact(1_000);
    store.compactPhysically();
    long windowBytes = window().bytes();

    for (long start : new long[] {990, ALL}) {
      Path checkpoint = directory.resolve("from-" + start);
      store.store().checkpoint(checkpoint, start, directory);

      var _ = CheckpointMetadata.verify(checkpoint, directory);
      try (TestStore copy = TestStore.in(checkpoint, TestStore.SMALL.withUndoWindow());
          ReadTxn txn = copy.store().read()) {
        long expected = Math.min(start, 1_000);
        assertThat(copy.store().undoWindow().start()).isEqualTo(expected);
        assertThat(copy.store().undoWindow().bytes())
            .isEqualTo((1_000 - expected) * (48 + 5 + valueBytes));
        assertThat(txn.versions().chain(bytes("often")).at(expected).orElseThrow().load().value())
            .hasSize(valueBytes);
        assertThat(copy.store().fileBytes()).isLessThan(windowBytes / 10);
        assertThat(RowDump.of(copy.store(), ColumnFamily.RETIRED)).isEmpty();
        assertThat(copy.store().stateHash()).isEqualTo(store.store().stateHash());
        assertThat(copy.hashKv(1_003)).isEqualTo(store.hashKv(1_003));
      }
    }

    store.restart();
    assertThat(window().bytes()).isEqualTo(windowBytes);
    assertThat(valueAt("deleted", 2)).contains("old");
    assertThat(valueAt("often", 5)).isPresent();
  }

  @Test
  void checkpointWithALongerWindow_installed_isCutToThePublishedStart() {
    try (TestStore other =
        TestStore.in(directory.resolve("other"), TestStore.SMALL.withUndoWindow())) {
      for (TestStore each : List.of(store, other)) {
        IntStream.range(0, 4).forEach(i -> each.put("a", "v" + i));
        each.compact(5);
      }
      trim(4, -1);
      IntStream.range(0, 10).forEach(i -> other.put("b", "v" + i));
      while (other.store().appliedIndex() < store.store().appliedIndex()) {
        other.apply(_ -> {});
      }
      other.store().checkpoint(directory.resolve("checkpoint"));
    }

    var _ = store.store().install(directory.resolve("checkpoint"));
    window().trim(-1, -1);
    store.apply(_ -> {});

    assertThat(store.store().publishedRecord().retention().revision()).isEqualTo(4);
    assertThat(valueAt("a", 4)).contains("v2");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3_000})
  void purgedSecret_defragmented_isInNoFile(int padding) throws IOException {
    String secret = "Zq8#kLw2!vB7xN4$";
    store.put("a", secret + " ".repeat(padding));
    store.put("a", "rotated");
    store.compact(3);
    store.defragment();
    await().ignoreExceptions().until(() -> filesContain(secret)); // a listed file can vanish

    store.apply(batch -> batch.purge(3));
    store.defragment();

    await()
        .ignoreExceptions()
        .until(() -> !filesContain(secret)); // files are deleted in the background
    assertThat(store.keyValues(0)).containsExactly("a=rotated");
  }

  private boolean filesContain(String text) throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve("db"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (Files.readString(file, StandardCharsets.ISO_8859_1).contains(text)) {
          return true;
        }
      }
    }
    return false;
  }

  /// Half of the history comes from one large transaction, and the rest from two alternating keys.
  @Test
  void history_sampled_findsEachShare() {
    String value = "x".repeat(950);
    store.write(
        txn -> IntStream.range(0, 2_048).forEach(i -> txn.put(bytes("c" + i), bytes(value), 0)));
    store.apply(batch ->
        IntStream.range(0, 2_050)
            .forEach(i ->
                TestStore.write(
                    batch, txn -> txn.put(bytes(i % 2 == 0 ? "a" : "b"), bytes(value), 0))));
    store.write(txn -> txn.deleteRange(TestStore.range("c", "d")));
    Map<Character, Double> shares = new TreeMap<>();

    try (ReadTxn txn = store.store().read()) {
      txn.sampleHistory(sample ->
          shares.merge(
              (char) sample.key().byteAt(0),
              (double) sample.bytes() / txn.historyBytes(),
              Double::sum));
    }

    assertThat(shares.get('a')).isBetween(0.22, 0.28);
    assertThat(shares.get('b')).isBetween(0.22, 0.28);
    assertThat(shares.get('c')).isBetween(0.49, 0.51);
  }
}
