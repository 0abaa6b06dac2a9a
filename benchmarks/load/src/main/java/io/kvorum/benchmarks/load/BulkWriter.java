package io.kvorum.benchmarks.load;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.KVGrpc.KVStub;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Bulk-loads key-values over a few connections as fast as the server accepts them, and prints its
/// progress.
public final class BulkWriter {
  private static final int CONNECTIONS = 4;
  private static final int MAX_PUTS_PER_TXN = 100;
  private static final int TXN_BYTES = 256 << 10;
  private static final long LARGE_PRIME = 2_654_435_761L;
  private static final int MAX_IN_FLIGHT_PUTS = 1024;
  private static final int MAX_IN_FLIGHT_BYTES = 8 << 20;
  private static final Executor RETRY_EXECUTOR =
      CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS);
  private static final long TIMEOUT_SECONDS = 60;
  private static final long REPORT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final String label;
  private final String endpoint;
  private final ValueGenerator valueGenerator;
  private final SplittableRandom random = new SplittableRandom();
  private final int valueSize; // of a sample
  private final int maxInFlightPuts;
  private final Semaphore permits;
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private final AtomicLong writtenPuts = new AtomicLong();

  private long stride = 1;
  private Dialer dialer = Dialer.PLAINTEXT;

  /// Creates a writer.
  ///
  /// @param label the prefix of each output line
  public BulkWriter(String label, String endpoint, ValueGenerator valueGenerator) {
    this.label = label;
    this.endpoint = endpoint;
    this.valueGenerator = valueGenerator;
    valueSize = Math.max(1, valueGenerator.next(random).size());
    maxInFlightPuts = Math.clamp(MAX_IN_FLIGHT_BYTES / valueSize, 1, MAX_IN_FLIGHT_PUTS);
    permits = new Semaphore(maxInFlightPuts);
  }

  /// Writes keys with a large stride, so that revision order differs from key order. Each pass
  /// still covers every key once.
  public BulkWriter withScatteredOrder() {
    stride = LARGE_PRIME;
    return this;
  }

  public BulkWriter withDialer(Dialer newDialer) {
    dialer = newDialer;
    return this;
  }

  /// Writes every key once, in transactions that stay within etcd's default limits.
  public void fill(BenchmarkKeys keys) throws IOException, InterruptedException {

    fill(keys, 0);
  }

  /// Like [#fill(BenchmarkKeys)], but skips the keys below the number `first`.
  public void fill(BenchmarkKeys keys, int first) throws IOException, InterruptedException {
    write(keys, first, keys.count(), Math.clamp(TXN_BYTES / valueSize, 1, MAX_PUTS_PER_TXN));
  }

  /// Cycles through the keys until `puts` values are written, `putsPerTxn` per transaction, and
  /// waits for all responses.
  public void write(BenchmarkKeys benchmarkKeys, int puts, int putsPerTxn)
      throws IOException, InterruptedException {
    write(benchmarkKeys, 0, puts, putsPerTxn);
  }

  private void write(BenchmarkKeys benchmarkKeys, int first, int puts, int putsPerTxn)
      throws IOException, InterruptedException {
    List<ManagedChannel> channels = new ArrayList<>();
    for (int i = 0; i < CONNECTIONS; i++) {
      channels.add(dialer.to(endpoint).build());
    }
    List<KVStub> stubs = channels.stream().map(KVGrpc::newStub).toList();
    long startNanos = System.nanoTime();
    long reportNanos = startNanos + REPORT_INTERVAL_NANOS;
    try {
      int request = 0;
      for (int put = first; put < puts; put += putsPerTxn) {
        int end = Math.min(put + putsPerTxn, puts);
        acquire(end - put);
        sendBatch(stubs.get(request++ % CONNECTIONS), put, end, benchmarkKeys);
        if (System.nanoTime() > reportNanos) {
          printProgress(put, puts, startNanos);
          reportNanos += REPORT_INTERVAL_NANOS;
        }
      }
      acquire(maxInFlightPuts);
      printProgress(puts, puts, startNanos);
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }

  /// Returns how many puts the server has acknowledged.
  public long writtenPuts() {
    return writtenPuts.get();
  }

  private void acquire(int count) throws IOException, InterruptedException {
    if (!permits.tryAcquire(count, TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new IOException(label + " is not accepting writes");
    }
    Throwable cause = failure.get();
    if (cause != null) {
      throw new IOException(label + ": a write failed: " + cause.getMessage(), cause);
    }
  }

  private void sendBatch(KVStub stub, int from, int to, BenchmarkKeys benchmarkKeys) {
    if (to - from == 1) {
      PutRequest put = put(benchmarkKeys, from);
      send(1, handler -> stub.put(put, handler.observer()));
      return;
    }
    TxnRequest.Builder builder = TxnRequest.newBuilder();
    for (int put = from; put < to; put++) {
      builder.addSuccess(RequestOp.newBuilder().setRequestPut(put(benchmarkKeys, put)));
    }
    TxnRequest txn = builder.build();
    send(to - from, handler -> stub.txn(txn, handler.observer()));
  }

  private void send(int puts, Consumer<ResponseHandler> call) {
    call.accept(new ResponseHandler(puts, call));
  }

  private PutRequest put(BenchmarkKeys benchmarkKeys, int number) {
    return PutRequest.newBuilder()
        .setKey(benchmarkKeys.key(number * stride % benchmarkKeys.count()))
        .setValue(valueGenerator.next(random))
        .build();
  }

  private void printProgress(int written, int puts, long startNanos) {
    System.out.printf(
        Locale.ROOT,
        "%s: %,d of %,d puts, %d s%n",
        label,
        written,
        puts,
        TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos));
  }

  /// Releases a request's permits on completion, or retries it if the server was overloaded.
  private final class ResponseHandler {
    private final int puts;
    private final Consumer<ResponseHandler> call;

    ResponseHandler(int puts, Consumer<ResponseHandler> call) {
      this.puts = puts;
      this.call = call;
    }

    <T> StreamObserver<T> observer() {
      return new StreamObserver<>() {
        @Override
        public void onNext(T handler) {}

        @Override
        public void onError(Throwable error) {
          if (Status.fromThrowable(error).getCode() == Status.Code.RESOURCE_EXHAUSTED) {
            RETRY_EXECUTOR.execute(() -> send(puts, call));
          } else {
            failure.compareAndSet(null, error);
            permits.release(puts);
          }
        }

        @Override
        public void onCompleted() {
          writtenPuts.addAndGet(puts);
          permits.release(puts);
        }
      };
    }
  }
}
