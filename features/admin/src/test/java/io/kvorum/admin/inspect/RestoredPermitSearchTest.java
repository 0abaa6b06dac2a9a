package io.kvorum.admin.inspect;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.replica.state.RevisionBump;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RestoredPermitSearchTest {
  private static final long LEASE = 0x694d71ddacfda227L;
  private static final String ID = Long.toHexString(LEASE);

  private MvccStore store;
  private long nowMillis = Instant.parse("2026-06-01T00:00:00Z").toEpochMilli();

  @BeforeEach
  void open(@TempDir Path directory) {
    store = MvccStore.open(directory, StoreOptions.defaults().withNativeBudgetBytes(64L << 20));
    apply(batch -> batch.putLease(new LeaseRecord(LEASE, 60, 0, 1)));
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

  private void write(Consumer<WriteTxn> command) {
    nowMillis += 1_000;
    apply(batch -> {
      WriteTxn txn =
          batch.beginWrite(new RevisionMetadata(nowMillis, "", RevisionMetadata.Cause.REQUEST));
      command.accept(txn);
      txn.end();
    });
  }

  private void put(String key, int value, long lease) {
    write(txn -> txn.put(copyFromUtf8(key), copyFromUtf8(Integer.toString(value)), lease));
  }

  private void acquire(String key, int permits) {
    put(key, permits, LEASE);
    put(key, permits, 0);
  }

  private void delete(String key) {
    write(txn -> txn.deleteRange(KeyRange.single(copyFromUtf8(key))));
  }

  /// Does what a restore from an archive does, which keeps the times of the keys.
  private void restore() {
    nowMillis += 1_000;
    apply(batch ->
        RevisionBump.skipTo(RevisionBump.target(batch.currentRevision(), nowMillis), batch));
  }

  private List<String> run(RestoredPermitSearch search) {
    List<ByteString> found = List.of();
    for (int i = 0; i < 3 || search.isSweeping(); i++) {
      try (ReadTxn txn = store.read()) {
        found = search.step(txn);
      }
    }
    return found.stream().map(ByteString::toStringUtf8).toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void randomRollouts_restored_reportTheHoldersFromBeforeTheRestore(boolean isLarge) {
    long seed = Long.getLong("kvorum.seed", 126);
    Random random = new Random(seed);
    for (int round = 0; round < 20; round++) {
      write(txn -> txn.deleteRange(KeyRange.all()));
      put("a", 0, 0);
      List<List<String>> queues = List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
      List<String> restored = new ArrayList<>();
      for (int step = 0; step < 24; step++) {
        int permits = 1 + random.nextInt(queues.size());
        List<String> queue = queues.get(permits - 1);
        if (step == 16) {
          restore();
          IntStream.range(0, queues.size())
              .forEach(i -> queues.get(i).stream().limit(i + 1L).forEach(restored::add));
        }
        if (queue.isEmpty() || random.nextInt(3) > 0) {
          queue.add("s%d/replica-%d/%s".formatted(permits, step, ID));
          put(queue.getLast(), permits, LEASE);
          if (queue.size() <= permits) {
            put(queue.getLast(), permits, 0);
          }
        } else {
          int index = random.nextInt(queue.size());
          delete(queue.remove(index));
          if (index < permits && queue.size() >= permits) {
            put(queue.get(permits - 1), permits, 0);
          }
        }
      }
      apply(batch -> batch.compact(batch.currentRevision()));

      List<String> expected =
          IntStream.range(0, queues.size())
              .filter(i -> !isLarge || queues.get(i).size() > i + 1) // has a waiter
              .mapToObj(queues::get)
              .flatMap(List::stream)
              .filter(restored::contains)
              .toList();
      assertThat(run(isLarge ? new RestoredPermitSearch(1) : new RestoredPermitSearch()))
          .as("seed %d, round %d: %s", seed, round, queues)
          .containsExactlyInAnyOrderElementsOf(expected);
    }
  }

  @Test
  void permitBeyondTheSweptKeys_searched_isFoundOnlyThroughAWaiter() {
    write(txn ->
        IntStream.range(0, 3_000)
            .forEach(i -> txn.put(copyFromUtf8("k" + i), ByteString.EMPTY, 0)));
    acquire("restarts/replica-1/" + ID, 1);
    restore();
    RestoredPermitSearch search = new RestoredPermitSearch(2_000);
    assertThat(run(search)).isEmpty();

    put("restarts/" + ID, 1, LEASE);

    assertThat(run(search)).containsExactly("restarts/replica-1/" + ID);
  }

  @Test
  void morePermitsThanAreReported_someDeleted_makeRoomForTheRest() {
    IntStream.range(10, 22).forEach(i -> acquire("s/replica-" + i + "/" + ID, 20));
    restore();
    RestoredPermitSearch search = new RestoredPermitSearch();

    run(search).forEach(this::delete);

    assertThat(run(search)).containsExactly("s/replica-20/" + ID, "s/replica-21/" + ID);
    run(search).forEach(this::delete);
    assertThat(run(search)).isEmpty();
    assertThat(search.isFinished()).isTrue();
  }

  @Test
  void dataThatResemblesPermits_restored_isNotReported() {
    put("written-once/a/" + ID, 1, 0);
    acquire("short-id/a/42", 1);
    acquire("different-values/a/" + ID, 5);
    acquire("different-values/b/" + ID, 7);
    acquire("too-many/a/" + ID, 1);
    acquire("too-many/b/" + ID, 1);
    restore();

    assertThat(run(new RestoredPermitSearch())).isEmpty();
  }

  @Test
  void restoredPermit_putAgain_isNoLongerReported() {
    acquire("restarts/replica-1/" + ID, 1);
    restore();
    RestoredPermitSearch search = new RestoredPermitSearch();
    assertThat(run(search)).hasSize(1);

    put("restarts/replica-1/" + ID, 1, 0);

    assertThat(run(search)).isEmpty();
  }
}
