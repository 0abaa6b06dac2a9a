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
import io.kvorum.replica.peer.PeerResponse.Hashed;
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
  private KeyspaceHasher hashes;

  @BeforeEach
  void open() {
    store = MvccStore.open(directory.resolve("db"), StoreOptions.defaults());
    hashes = new KeyspaceHasher(store, CompactionHashing.ENABLED, failures::add);
  }

  @AfterEach
  void close() {
    hashes.close();
    store.close();
    assertThat(failures).isEmpty();
  }

  private void put(String value) {
    ApplyBatch batch = store.newBatch();
    WriteTxn txn = batch.write();
    var _ = txn.put(ByteString.copyFromUtf8("key"), ByteString.copyFromUtf8(value), 0);
    txn.end();
    var _ = batch.commit(store.appliedIndex() + 1, 1);
  }

  private void compact(long revision) {
    ApplyBatch batch = store.newBatch();
    var _ = batch.compact(revision);
    var _ = batch.commit(store.appliedIndex() + 1, 1);
  }

  /// Triggers hashing of a new compaction and waits for it by queuing a second hash behind it.
  private void tick() {
    hashes.tick();
    hashes.hashAt(0).join();
  }

  @Test
  void revision_hashed_returnsHashOrFailureReason() {
    put("a");
    put("b");
    compact(2);

    assertThat(hashes.hashAt(0).join()).isEqualTo(hashes.hashAt(3).join());
    assertThat(hashes.hashAt(3).join())
        .isInstanceOfSatisfying(
            Hashed.class,
            hashed -> {
              assertThat(hashed.result().revision()).isEqualTo(3);
              assertThat(hashed.result().compactRevision()).isEqualTo(2);
              assertThat(hashed.currentRevision()).isEqualTo(3);
            });
    assertThat(hashes.hashAt(4).join()).isEqualTo(new FutureRevision(3));
    assertThat(hashes.hashAt(1).join()).isEqualTo(new CompactedRevision(2));
  }

  @Test
  void compaction_laterOnesFollow_itsHashIsStillReturned() {
    put("a");
    put("b");
    compact(2);
    tick();
    HashResult kept = hashes.compactionHashes().getFirst();
    put("c");
    compact(3);
    tick();

    assertThat(kept.revision()).isEqualTo(2);
    assertThat(kept.compactRevision()).isEqualTo(2);
    assertThat(hashes.hashAt(2).join()).isEqualTo(new Hashed(kept, 4));
    assertThat(hashes.compactionHashes()).extracting(HashResult::revision).containsExactly(3L, 2L);
  }

  @Test
  void compaction_supersededBeforeHashing_isSkipped() {
    put("a");
    put("b");
    compact(2);
    compact(3);

    tick();

    assertThat(hashes.compactionHashes()).extracting(HashResult::revision).containsExactly(3L);
  }

  @Test
  void manyCompactions_latestTenAreRetained() {
    for (int i = 0; i < 12; i++) {
      put("value " + i);
      compact(store.currentRevision());
      tick();
    }

    assertThat(hashes.compactionHashes())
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
    HashResult early = hashes.compactionHashes().getFirst();
    put("c");
    store.compactPhysically(2).join();
    try (KeyspaceHasher late =
        new KeyspaceHasher(store, CompactionHashing.DISABLED, failures::add)) {
      assertThat(late.hashAt(2).join()).isEqualTo(new Hashed(early, 4));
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
