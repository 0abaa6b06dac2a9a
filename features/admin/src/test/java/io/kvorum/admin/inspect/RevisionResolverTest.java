package io.kvorum.admin.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.BulkLoader;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.Revision;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.proto.admin.RevisionSelector;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RevisionResolverTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final long START_MILLIS = 5_000;
  private static final long NOW_MILLIS = 60_000;

  private MvccStore store;
  private boolean hasClockDrift;

  @BeforeEach
  void open(@TempDir Path directory) {
    store =
        MvccStore.open(
            directory.resolve("db"), StoreOptions.defaults().withNativeBudgetBytes(64L << 20));
  }

  @AfterEach
  void close() {
    store.close();
  }

  private void apply(Consumer<ApplyBatch> entry) {
    ApplyBatch batch = store.newBatch();
    entry.accept(batch);
    batch.commit(store.appliedIndex() + 1, 1);
  }

  private void writeAt(long... times) {
    for (long timeMillis : times) {
      apply(batch -> {
        WriteTxn txn =
            batch.beginWrite(
                new RevisionMetadata(timeMillis, "alice", RevisionMetadata.Cause.REQUEST));
        txn.put(KEY, KEY, 0);
        txn.end();
      });
    }
  }

  private long resolve(RevisionSelector.Builder selector) {
    try (ReadTxn txn = store.read()) {
      return new RevisionResolver(txn, START_MILLIS, NOW_MILLIS, hasClockDrift)
          .resolve(selector.build());
    }
  }

  private long at(long timeMillis) {
    return resolve(RevisionSelector.newBuilder().setTimeMillis(timeMillis));
  }

  private long ago(long ageMillis) {
    return resolve(RevisionSelector.newBuilder().setAgeMillis(ageMillis));
  }

  private long revision(long revision) {
    return resolve(RevisionSelector.newBuilder().setRevision(revision));
  }

  @Test
  void time_resolved_selectsTheLastRevisionThatIsNotLater() {
    writeAt(10_000, 20_000, 20_000, 30_000);

    assertThat(
            LongStream.of(START_MILLIS, 9_999, 10_000, 19_999, 20_000, Long.MAX_VALUE)
                .map(this::at))
        .containsExactly(1L, 1L, 2L, 2L, 4L, 5L);
    assertThat(LongStream.of(0, 30_000, 30_001).map(this::ago)).containsExactly(5L, 5L, 4L);
    assertThat(resolve(RevisionSelector.newBuilder())).isEqualTo(5);
    assertThat(at(START_MILLIS - 1)).isEqualTo(1);
    assertThatThrownBy(() -> ago(-1)).hasMessageStartingWith("INVALID_ARGUMENT");
    assertThat(ago(Long.MAX_VALUE)).isEqualTo(1);
  }

  @Test
  void oneWriteWithAFastClock_timeResolved_isRefusedOnlyNextToThatWrite() {
    writeAt(10_000, 20_000, 30_000_000, 30_000, 40_000, 50_000);

    assertThat(ago(15_000)).isEqualTo(6);
    assertThat(LongStream.of(9_999, 19_999, 30_000).map(this::at)).containsExactly(1L, 2L, 5L);
    assertUnreliable(25_000);
  }

  @Test
  void latestWriteIsInTheFuture_timeResolved_isRefusedAfterItsPredecessor() {
    writeAt(10_000, 20_000, 30_000_000);

    assertThat(at(19_999)).isEqualTo(2);
    assertUnreliable(45_000);
  }

  @Test
  void timesOutOfOrderInThePast_timeResolved_isRefusedWhereTheyOverlap() {
    writeAt(10_000, 40_000, 20_000, 21_000, 50_000);

    assertThat(LongStream.of(40_000, 50_000).map(this::at)).containsExactly(5L, 6L);
    LongStream.of(15_000, 20_000, 39_999).forEach(this::assertUnreliable);

    apply(batch -> batch.compact(4));
    assertThat(at(20_000)).isEqualTo(4);
  }

  @Test
  void ownClockDrifts_resolved_refusesOnlyAges() {
    writeAt(10_000, 20_000);
    hasClockDrift = true;

    assertThat(at(10_000)).isEqualTo(2);
    assertThatThrownBy(() -> ago(15_000)).hasMessageContaining("this member's clock differs");
  }

  private void assertUnreliable(long timeMillis) {
    assertThatThrownBy(() -> at(timeMillis))
        .hasMessageStartingWith("FAILED_PRECONDITION")
        .hasMessageContaining("cannot be resolved reliably");
  }

  @Test
  void unavailableRevisionOrTime_resolved_failsWithTheAvailableRange() {
    writeAt(10_000, 20_000, 30_000);
    apply(batch -> batch.compact(3));
    String available =
        "; the history reaches from revision 3 (1970-01-01T00:00:20Z)"
            + " to revision 4 (1970-01-01T00:00:30Z)";

    assertThat(at(20_000)).isEqualTo(3);
    assertThat(revision(3)).isEqualTo(3);
    assertThatThrownBy(() -> at(19_000))
        .hasMessage(
            "OUT_OF_RANGE: kvorum: no revision is known for 1970-01-01T00:00:19Z" + available);
    assertThatThrownBy(() -> revision(2)).hasMessageEndingWith("2 has been compacted" + available);
    assertThatThrownBy(() -> revision(5)).hasMessageEndingWith("5 does not exist" + available);
    assertThatThrownBy(() -> revision(0)).hasMessageEndingWith("0 does not exist" + available);
  }

  @Test
  void restoredStore_timeResolved_selectsItsLastRevisionOnlySinceTheMemberStarted() {
    BulkLoader loader = new BulkLoader(store, 40);
    var _ = loader.put(new Revision(41, 0), KEY, KEY, 0);
    loader.finish();

    assertThat(ago(0)).isEqualTo(41);
    writeAt(10_000);

    assertThat(LongStream.of(START_MILLIS, 9_999, 10_000).map(this::at))
        .containsExactly(41L, 41L, 42L);
    assertThatThrownBy(() -> at(START_MILLIS - 1))
        .hasMessageContaining("reaches from revision 40 (time unknown) to revision 42 (1970");
  }
}
