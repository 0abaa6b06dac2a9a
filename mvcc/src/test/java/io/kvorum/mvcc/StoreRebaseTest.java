package io.kvorum.mvcc;

import static io.kvorum.mvcc.TestStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.ValueTable;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoreRebaseTest {
  private static final String LARGE = "x".repeat(ValueTable.MIN_VALUE_BYTES);

  @TempDir private Path directory;
  private TestStore store;

  @BeforeEach
  void putTwoKeys() {
    store = TestStore.in(directory);
    store.put("kept", LARGE);
    store.put("dropped", "2");
  }

  @AfterEach
  void close() {
    store.close();
  }

  private void beginAndEvict() {
    store.apply(batch -> {
      StoreRebase rebase = batch.rebase();
      rebase.begin(17);
      ByteString last = rebase.evict(ByteString.EMPTY, 1).orElseThrow();
      assertThat(rebase.evict(last, 5)).contains(bytes("kept"));
    });
  }

  private void restore(String key, String value, long revision) {
    store.apply(batch ->
        batch.rebase().restore(new StoredKeyValue(bytes(key), bytes(value), 2, revision, 1, 0)));
  }

  private boolean isRebasing() {
    try (ReadTxn txn = store.store().read()) {
      return txn.isRebasing();
    }
  }

  @Test
  void rebase_interruptedByARestart_keepsAllEventsOfItsRevision() {
    beginAndEvict();
    restore("a", "1", 17);

    store.restart();
    assertThat(isRebasing()).isTrue();
    restore("b", "2", 17);
    store.apply(batch -> batch.rebase().finish());
    store.compactPhysically();

    assertThat(isRebasing()).isFalse();
    assertThat(store.keyValues(17)).containsExactly("a=1", "b=2");
    assertThat(store.store().historyBytes()).isZero();
    assertThat(store.history(17).changes().getFirst().changes())
        .map(change -> change.keyValue().key().toStringUtf8())
        .containsExactly("", "a", "b");
  }

  @Test
  void readPinnedBeforeARebase_keyIsRestored_stillFindsItsValue() {
    try (ReadTxn old = store.store().read()) {
      beginAndEvict();
      restore("kept", LARGE, 2);

      assertThat(old.range(RangeQuery.all(TestStore.single("kept")), 0).kvs())
          .map(StoredKeyValue::value)
          .containsExactly(bytes(LARGE));
    }
  }
}
