package io.kvorum.benchmarks.structures;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.ProposalId;
import io.kvorum.replica.proto.command.LogCommand;
import java.io.IOException;
import java.util.ArrayList;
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

/// Measures the applier's cost per command, from committed entry to atomic batch write. The
/// commands update 10,000 existing keys. The `apply` thread receives 512 entries at a time, which
/// amortizes its wake-up, and splits them into batches of `batch`.
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(1)
@State(Scope.Thread)
@SuppressWarnings("NullAway.Init") // initialized by JMH's setup method
public class ApplyBatchBenchmark {
  private static final int KEYS = 10_000;
  private static final int ENTRIES = 512;
  private static final ProposalId.Proposer LEADER = new ProposalId.Proposer(new MemberId(2), 1);

  @Param({"1", "64", "512"})
  public int batch;

  private final List<ByteString> puts = new ArrayList<>();
  private final List<ByteString> compareAndPuts = new ArrayList<>();
  private ScratchStore scratch;
  private StandaloneApplier applier;
  private int next;

  @Setup
  public void open() throws IOException {
    SplittableRandom random = new SplittableRandom(1);
    for (int number : BenchmarkData.shuffled(KEYS)) {
      PutRequest put =
          PutRequest.newBuilder()
              .setKey(BenchmarkData.key(number))
              .setValue(BenchmarkData.value(random))
              .build();
      puts.add(encode(LogCommand.newBuilder().setPut(put)));
      compareAndPuts.add(encode(LogCommand.newBuilder().setTxn(putIfPresent(put))));
    }
    scratch = ScratchStore.openBootstrapped();
    applier = new StandaloneApplier(scratch.store(), batch);
    applier.apply(puts);
  }

  private ByteString encode(LogCommand.Builder command) {
    return CommandCodec.encode(
        Principal.ANONYMOUS,
        command,
        new ProposalId(LEADER, 1L + puts.size()),
        System.currentTimeMillis());
  }

  /// Builds a transaction whose compare always succeeds for an existing key, so that it can be
  /// applied repeatedly.
  private static TxnRequest putIfPresent(PutRequest put) {
    Compare guard =
        Compare.newBuilder()
            .setKey(put.getKey())
            .setTarget(Compare.CompareTarget.MOD)
            .setResult(Compare.CompareResult.GREATER)
            .setModRevision(0)
            .build();
    return TxnRequest.newBuilder()
        .addCompare(guard)
        .addSuccess(RequestOp.newBuilder().setRequestPut(put))
        .build();
  }

  @Benchmark
  @OperationsPerInvocation(ENTRIES)
  public long put() {
    return apply(puts);
  }

  @Benchmark
  @OperationsPerInvocation(ENTRIES)
  public long compareAndPut() {
    return apply(compareAndPuts);
  }

  private long apply(List<ByteString> commands) {
    if (next + ENTRIES > KEYS) {
      next = 0;
    }
    applier.apply(commands.subList(next, next + ENTRIES));
    next += ENTRIES;
    return applier.appliedCount();
  }

  @TearDown
  public void close() throws IOException {
    applier.close();
    MvccStore store = scratch.store();
    boolean isComplete =
        store.currentRevision() == 1 + applier.appliedCount() && store.liveKeyCount() == KEYS;
    scratch.close();
    if (!isComplete) {
      throw new IllegalStateException("not every command created a revision");
    }
  }
}
