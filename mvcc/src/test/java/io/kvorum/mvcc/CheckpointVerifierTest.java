package io.kvorum.mvcc;

import static io.kvorum.mvcc.TestStore.bytes;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.StateBatch;
import io.kvorum.mvcc.rocks.StorageException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Alters a store and checks what the scrub and the state hash reveal (mvcc-H5, mvcc-H6).
/// [StoreModelIT] checks that intact stores pass.
class CheckpointVerifierTest {
  private static final long LEASE = 77;

  @TempDir private Path directory;

  private TestStore store;

  @BeforeEach
  void fill() {
    store = TestStore.in(directory.resolve("db"));
    store.apply(batch -> {
      batch.putLease(new LeaseRecord(LEASE, 60, 0, 1));
      batch.putAuth(bytes("user"), bytes("alice"));
      batch.putMeta("alarms", bytes("quiet"));
    });
    store.put("key", "older");
    store.put("key", "right", LEASE);
    store.put("large", "bulky" + "x".repeat(5000));
  }

  @AfterEach
  void close() {
    store.store().closeWithoutFlush();
  }

  private Path checkpoint() {
    store.store().checkpoint(directory.resolve("checkpoint"));
    return directory.resolve("checkpoint");
  }

  private Optional<String> scrub() {
    return CheckpointVerifier.scrub(checkpoint(), directory, () -> {});
  }

  private void alterWhileClosed(String family, String original) {
    store.close();
    assertThat(StoreCorruptor.replaceIn(family, directory.resolve("db"), original, "wrong"))
        .isPositive();
    store = TestStore.in(directory.resolve("db"));
  }

  private void alterWhileOpen(Consumer<StateBatch> change) {
    store.apply(_ -> change.accept(store.store().view().rows));
  }

  @Test
  void intactStore_scrubbed_passes() {
    assertThat(scrub()).isEmpty();
    assertThat(store.store().hasIntactMetadata()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"latest, right, the current keys do not", "history, right, the history contradicts"})
  void valueAltered_scrubbed_isFound(String family, String original, String finding) {
    alterWhileClosed(family, original);

    assertThat(scrub().orElseThrow()).startsWith(finding);
  }

  @Test
  void valueAlteredAndThenOverwritten_scrubbed_isStillFound() {
    alterWhileClosed("latest", "right");
    store.put("key", "newer");

    assertThat(scrub()).isPresent();
  }

  @Test
  void largeValueAltered_scrubbed_failsItsChecksum() {
    alterWhileClosed("value", "bulky");

    assertThatThrownBy(this::scrub).hasMessageContaining("checksum mismatch in value 1");
  }

  @Test
  void historyEntryLost_scrubbed_isFound() {
    alterWhileOpen(rows -> rows.remove(ColumnFamily.HISTORY, KeyLayout.historyKey(3, 0)));

    assertThat(scrub()).contains("the history has a gap");
  }

  @Test
  void attachmentLost_scrubbed_isFound() {
    alterWhileOpen(rows -> LeaseTable.detach(rows, LEASE, bytes("key").toByteArray()));

    assertThat(scrub().orElseThrow()).startsWith("the keys attached to leases");
  }

  @Test
  void leaseAlteredWhileOpen_reread_isFound() {
    alterWhileOpen(rows -> LeaseTable.put(rows, new LeaseTable.Row(LEASE, 61, 0, 1)));

    assertThat(store.store().hasIntactMetadata()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"auth, alice", "meta, quiet"})
  void metadataAlteredWhileClosed_reopened_changesTheStateHash(String family, String original) {
    long before = store.store().stateHash();

    alterWhileClosed(family, original);

    assertThat(store.store().stateHash()).isNotEqualTo(before);
  }

  @Test
  void valueAltered_sentAsASnapshot_isRejected() {
    alterWhileClosed("latest", "right");

    assertThatThrownBy(() -> CheckpointMetadata.verify(checkpoint(), directory))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("do not match their hash");
  }

  @Test
  void cachedBlockDamagedOnDisk_scrubbed_isFound() throws IOException {
    store.restart();
    store.defragment(); // so that no compaction replaces the damaged file
    var cached = store.history(2);
    store.store().checkpoint(directory.resolve("links")); // to the live files only
    try (Stream<Path> files = Files.list(directory.resolve("links"))) {
      for (Path table : files.filter(file -> file.toString().endsWith(".sst")).toList()) {
        int at = Files.readString(table, ISO_8859_1).indexOf("older");
        if (at >= 0) {
          try (RandomAccessFile file = new RandomAccessFile(table.toFile(), "rw")) {
            file.seek(at);
            file.write('b');
          }
        }
      }
    }
    assertThat(store.history(2)).isEqualTo(cached);

    assertThatThrownBy(this::scrub)
        .isInstanceOfSatisfying(
            StorageException.class,
            e -> assertThat(e.kind()).isEqualTo(StorageException.Kind.CORRUPTION));
  }

  @Test
  void throttleThrows_scrubbed_isCanceled() {
    Runnable cancel =
        () -> {
          throw new CancellationException();
        };

    assertThatThrownBy(() -> CheckpointVerifier.scrub(checkpoint(), directory, cancel))
        .isInstanceOf(CancellationException.class);
  }
}
