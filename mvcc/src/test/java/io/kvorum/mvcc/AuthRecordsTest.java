package io.kvorum.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks that auth records are decoded once for all states that share them, and that a reader
/// never sees another state's records.
class AuthRecordsTest {
  private static final ByteString ALICE = ByteString.copyFromUtf8("alice");
  private static final ByteString BOB = ByteString.copyFromUtf8("bob");

  @TempDir private Path directory;
  private TestStore store;
  private int decodeCount;

  @BeforeEach
  void open() {
    store = TestStore.in(directory.resolve("db"));
  }

  @AfterEach
  void close() {
    store.close();
  }

  private List<ByteString> names(NavigableMap<ByteString, ByteString> records) {
    decodeCount++;
    return List.copyOf(records.keySet());
  }

  private List<ByteString> names() {
    return store.store().auth(this::names);
  }

  private List<ByteString> names(ReadTxn txn) {
    return txn.auth(this::names);
  }

  @Test
  void records_unchangedByLaterStates_areDecodedOnce() {
    store.apply(batch -> batch.putAuth(ALICE, ByteString.EMPTY));
    assertThat(names()).containsExactly(ALICE);

    store.apply(batch -> batch.putMeta("other", ByteString.EMPTY));

    assertThat(names()).containsExactly(ALICE);
    try (ReadTxn txn = store.store().read()) {
      assertThat(names(txn)).containsExactly(ALICE);
    }
    assertThat(decodeCount).isEqualTo(1);
  }

  @Test
  void records_changed_earlierReadersSeeOldRecords() {
    store.apply(batch -> batch.putAuth(ALICE, ByteString.EMPTY));
    try (ReadTxn earlier = store.store().read()) {
      store.apply(batch -> {
        batch.putAuth(BOB, ByteString.EMPTY);
        batch.removeAuth(ALICE);
      });

      assertThat(names()).containsExactly(BOB);
      assertThat(names(earlier)).containsExactly(ALICE);
    }
  }

  @Test
  void decodedRecords_suppliedByWriter_areNotDecodedAgain() {
    store.apply(batch -> {
      batch.putAuth(ALICE, ByteString.EMPTY);
      batch.cacheDecodedAuth(List.of(ALICE));
    });

    assertThat(names()).containsExactly(ALICE);
    assertThat(decodeCount).isZero();
  }

  @Test
  void abandonedBatch_changesAreNeverVisible() {
    store.apply(batch -> batch.putAuth(ALICE, ByteString.EMPTY));
    ApplyBatch batch = store.store().newBatch();
    batch.putAuth(BOB, ByteString.EMPTY);
    batch.cacheDecodedAuth(List.of(BOB));

    batch.rollback();
    store.apply(next -> next.putMeta("other", ByteString.EMPTY));

    assertThat(names()).containsExactly(ALICE);
  }

  @Test
  void leaseKeys_checked_stopAtFirstFailure() {
    store.apply(batch -> {
      TestStore.write(
          batch,
          txn -> {
            txn.put(ALICE, ByteString.EMPTY, 7);
            txn.put(BOB, ByteString.EMPTY, 7);
          });

      assertThat(batch.allAttachedKeysMatch(7, key -> key.size() < 9)).isTrue();
      assertThat(batch.allAttachedKeysMatch(7, BOB::equals)).isFalse();
    });

    try (ReadTxn txn = store.store().read()) {
      assertThat(txn.allAttachedKeysMatch(7, key -> key.equals(ALICE) || key.equals(BOB))).isTrue();
      assertThat(txn.allAttachedKeysMatch(7, ALICE::equals)).isFalse();
      assertThat(txn.allAttachedKeysMatch(8, _ -> false)).as("a lease without keys").isTrue();
    }
  }
}
