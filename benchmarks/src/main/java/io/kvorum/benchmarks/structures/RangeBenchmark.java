package io.kvorum.benchmarks.structures;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.WriteTxn;
import java.io.IOException;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.Blackhole;

/// Measures range reads in a store of 1,000,000 keys, most of them only on disk. Each read pins its
/// own view of the store. The first 10,000 keys have been updated eight times since the revision
/// used for historical reads.
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(1)
@State(Scope.Thread)
@SuppressWarnings("NullAway.Init") // initialized by JMH's setup method
public class RangeBenchmark {
  private static final int KEYS = 1_000_000;
  private static final int UPDATED_KEYS = 10_000;
  private static final int UPDATES_PER_KEY = 8;
  private static final int LOAD_BATCH_SIZE = 1_000;
  private static final int CHUNK_ROWS = 512;
  private static final long CHUNK_BYTES = 256 << 10;
  private static final long CURRENT_REVISION = 0;

  private final SplittableRandom random = new SplittableRandom(1);
  private ScratchStore scratch;
  private long historicalRevision;

  @Setup
  public void load() throws IOException {
    scratch = ScratchStore.open();
    putAll(KEYS);
    historicalRevision = scratch.store().currentRevision();
    for (int i = 0; i < UPDATES_PER_KEY; i++) {
      putAll(UPDATED_KEYS);
    }
    scratch.store().flush();
  }

  private void putAll(int keys) {
    MvccStore store = scratch.store();
    for (int from = 0; from < keys; from += LOAD_BATCH_SIZE) {
      ApplyBatch batch = store.newBatch();
      for (int number = from; number < from + LOAD_BATCH_SIZE; number++) {
        WriteTxn txn = batch.beginWrite();
        txn.put(BenchmarkData.key(number), BenchmarkData.value(random), 0);
        var _ = txn.end();
      }
      batch.commit(store.appliedIndex() + 1, 1);
    }
  }

  @Benchmark
  public RangeResult oneKey() {
    ByteString key = BenchmarkData.key(random.nextInt(KEYS));
    return read(RangeQuery.all(KeyRange.single(key)), CURRENT_REVISION, 1);
  }

  @Benchmark
  public RangeResult range500() {
    return read(RangeQuery.all(randomRange(KEYS, 500)), CURRENT_REVISION, 500);
  }

  @Benchmark
  public RangeResult range10000() {
    return read(RangeQuery.all(randomRange(KEYS, 10_000)), CURRENT_REVISION, 10_000);
  }

  /// Reads the first page of the keyspace, with the total count.
  @Benchmark
  public RangeResult first500OfAll() {
    RangeResult page = read(RangeQuery.all(KeyRange.all()).withLimit(500), CURRENT_REVISION, 500);
    checkCount(KEYS, page.count());
    return page;
  }

  @Benchmark
  public RangeResult range500BeforeChanges() {
    return read(RangeQuery.all(randomRange(UPDATED_KEYS, 500)), historicalRevision, 500);
  }

  /// Reads in chunks, as the server does for responses that are too large to buffer.
  @Benchmark
  public void cursor10000(Blackhole blackhole) {
    int rows = 0;
    try (ReadTxn txn = scratch.store().read()) {
      RangeCursor cursor =
          txn.at(CURRENT_REVISION).cursor(RangeQuery.all(randomRange(KEYS, 10_000)));
      while (!cursor.isExhausted()) {
        var chunk = cursor.next(CHUNK_ROWS, CHUNK_BYTES);
        rows += chunk.size();
        blackhole.consume(chunk);
      }
    }
    checkCount(10_000, rows);
  }

  private KeyRange randomRange(int keys, int rows) {
    int from = random.nextInt(keys - rows + 1);
    return KeyRange.of(BenchmarkData.key(from), BenchmarkData.key(from + rows));
  }

  private RangeResult read(RangeQuery query, long revision, int rows) {
    try (ReadTxn txn = scratch.store().read()) {
      RangeResult result = txn.range(query, revision);
      checkCount(rows, result.kvs().size());
      return result;
    }
  }

  private static void checkCount(long expected, long read) {
    if (read != expected) {
      throw new IllegalStateException(read + " keys were read, expected " + expected);
    }
  }

  @TearDown
  public void close() throws IOException {
    scratch.close();
  }
}
