package io.kvorum.benchmarks.structures;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.WriteTxn;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/// Measures the store's cost per put, updating 10,000 existing keys. Each put is a separate
/// transaction, and each atomic RocksDB write contains `batch` of them. The difference from
/// [ApplyBatchBenchmark] is the applier's overhead.
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(1)
@State(Scope.Thread)
@SuppressWarnings("NullAway.Init") // initialized by JMH's setup method
public class WriteBatchBenchmark {
  private static final int KEYS = 10_000;
  private static final int PUTS = 512;

  @Param({"1", "64", "512"})
  public int batch;

  private List<ByteString> keys;
  private List<ByteString> values;
  private ScratchStore scratch;
  private long index;

  @Setup
  public void open() throws IOException {
    SplittableRandom random = new SplittableRandom(1);
    keys = Arrays.stream(BenchmarkData.shuffled(KEYS)).mapToObj(BenchmarkData::key).toList();
    values = keys.stream().map(_ -> BenchmarkData.value(random)).toList();
    scratch = ScratchStore.open();
    write(KEYS);
  }

  @Benchmark
  @OperationsPerInvocation(PUTS)
  public long put() {
    for (int remaining = PUTS; remaining > 0; remaining -= batch) {
      write(batch);
    }
    return scratch.store().currentRevision();
  }

  private void write(int puts) {
    ApplyBatch applyBatch = scratch.store().newBatch();
    for (int i = 0; i < puts; i++) {
      int next = (int) (index++ % KEYS);
      WriteTxn txn = applyBatch.beginWrite();
      txn.put(keys.get(next), values.get(next), 0);
      var _ = txn.end();
    }
    applyBatch.commit(index, 1);
    if (applyBatch.changes().size() != puts) {
      throw new IllegalStateException(
          "a batch of " + puts + " puts produced a different number of changes");
    }
  }

  @TearDown
  public void close() throws IOException {
    MvccStore store = scratch.store();
    boolean isComplete = store.currentRevision() == 1 + index && store.liveKeyCount() == KEYS;
    scratch.close();
    if (!isComplete) {
      throw new IllegalStateException("the store contents do not match the puts");
    }
  }
}
