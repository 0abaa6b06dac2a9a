package io.kvorum.replica.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.HashResult;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.replica.maintenance.KeyspaceHasher.CompactionHashing;
import io.kvorum.replica.peer.PeerResponse.CompactedRevision;
import io.kvorum.replica.peer.PeerResponse.FutureRevision;
import io.kvorum.replica.peer.PeerResponse.HashSuccess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyspaceHasherTest {
  @TempDir Path directory;
  private final List<Throwable> failures = new ArrayList<>();
  private MvccStore store;
  private KeyspaceHasher hasher;

  @BeforeEach
  void open() {
    store = MvccStore.open(directory.resolve("db"), StoreOptions.defaults());
    hasher = new KeyspaceHasher(store, CompactionHashing.ENABLED, failures::add);
  }

  @AfterEach
  void close() {
    hasher.close();
    store.close();
    assertThat(failures).isEmpty();
  }

  private void put(String value) {
    ApplyBatch batch = store.newBatch();
    WriteTxn txn = batch.beginWrite();
    txn.put(ByteString.copyFromUtf8("key"), ByteString.copyFromUtf8(value), 0);
    txn.end();
    batch.commit(store.appliedIndex() + 1, 1);
  }

  private void compact(long revision) {
    ApplyBatch batch = store.newBatch();
    var _ = batch.compact(revision);
    batch.commit(store.appliedIndex() + 1, 1);
  }

  /// Triggers hashing of a new compaction and waits for it by queuing a second hash behind it.
  private void tick() {
    hasher.tick();
    hasher.hashAt(0).join();
  }

  @Test
  void revision_hashed_returnsHashOrFailureReason() {
    put("a");
    put("b");
    compact(2);

    assertThat(hasher.hashAt(0).join()).isEqualTo(hasher.hashAt(3).join());
    assertThat(hasher.hashAt(3).join())
        .isInstanceOfSatisfying(
            HashSuccess.class,
            hashSuccess -> {
              assertThat(hashSuccess.result().revision()).isEqualTo(3);
              assertThat(hashSuccess.result().compactRevision()).isEqualTo(2);
              assertThat(hashSuccess.currentRevision()).isEqualTo(3);
            });
    assertThat(hasher.hashAt(4).join()).isEqualTo(new FutureRevision(3));
    assertThat(hasher.hashAt(1).join()).isEqualTo(new CompactedRevision(2));
  }

  @Test
  void compaction_laterOnesFollow_itsHashIsStillReturned() {
    put("a");
    put("b");
    compact(2);
    tick();
    HashResult retained = hasher.compactionHashes().getFirst();
    put("c");
    compact(3);
    tick();

    assertThat(retained.revision()).isEqualTo(2);
    assertThat(retained.compactRevision()).isEqualTo(2);
    assertThat(hasher.hashAt(2).join()).isEqualTo(new HashSuccess(retained, 4));
    assertThat(hasher.compactionHashes()).extracting(HashResult::revision).containsExactly(3L, 2L);
  }

  @Test
  void compaction_supersededBeforeHashing_isSkipped() {
    put("a");
    put("b");
    compact(2);
    compact(3);

    tick();

    assertThat(hasher.compactionHashes()).extracting(HashResult::revision).containsExactly(3L);
  }

  @Test
  void manyCompactions_latestTenAreRetained() {
    for (int i = 0; i < 12; i++) {
      put("value " + i);
      compact(store.currentRevision());
      tick();
    }

    assertThat(hasher.compactionHashes())
        .extracting(HashResult::revision)
        .containsExactlyElementsOf(LongStream.rangeClosed(4, 13).map(i -> 17 - i).boxed().toList());
  }

  /// All members must compute the same compaction hash, regardless of later writes and deletes.
  @Test
  void compaction_hashedEarlyOrLate_isTheSame() {
    put("a");
    put("b");
    compact(2);
    tick();
    HashResult early = hasher.compactionHashes().getFirst();
    put("c");
    store.compactPhysically(2).join();
    try (KeyspaceHasher late =
        new KeyspaceHasher(store, CompactionHashing.DISABLED, failures::add)) {
      assertThat(late.hashAt(2).join()).isEqualTo(new HashSuccess(early, 4));
    }
  }

  @Test
  void compactionsIgnored_nothingIsHashed() {
    try (KeyspaceHasher ignoring =
        new KeyspaceHasher(store, CompactionHashing.DISABLED, failures::add)) {
      put("a");
      compact(2);
      ignoring.tick();
      ignoring.hashAt(0).join();

      assertThat(ignoring.compactionHashes()).isEmpty();
    }
  }
}
