package io.kvorum.benchmarks.load;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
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
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Bulk-loads key-values over a few connections as fast as the server accepts them, and prints its
/// progress.
public final class BulkWriter {
  private static final int CONNECTIONS = 4;
  private static final long LARGE_PRIME = 2_654_435_761L;
  private static final int PUTS_UNDER_WAY = 1024;
  private static final Executor LATER =
      CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS);
  private static final long PATIENCE_SECONDS = 60;
  private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final String label;
  private final String endpoint;
  private final Values values;
  private final SplittableRandom random = new SplittableRandom(20);
  private final Semaphore room = new Semaphore(PUTS_UNDER_WAY);
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

  private long stride = 1;

  /// Creates a writer.
  ///
  /// @param label the prefix of each output line
  public BulkWriter(String label, String endpoint, Values values) {
    this.label = label;
    this.endpoint = endpoint;
    this.values = values;
  }

  /// Writes keys with a large stride, so that revision order differs from key order. Each pass
  /// still covers every key once.
  public BulkWriter scattering() {
    stride = LARGE_PRIME;
    return this;
  }

  /// Cycles through the keys until `puts` values are written, `putsPerTxn` per transaction, and
  /// waits for all responses.
  public void write(Keys keys, int puts, int putsPerTxn) throws IOException, InterruptedException {
    List<ManagedChannel> channels = new ArrayList<>();
    for (int i = 0; i < CONNECTIONS; i++) {
      channels.add(NettyChannelBuilder.forTarget(endpoint).usePlaintext().build());
    }
    List<KVStub> stubs = channels.stream().map(KVGrpc::newStub).toList();
    long startNanos = System.nanoTime();
    long reportNanos = startNanos + REPORT_NANOS;
    try {
      int request = 0;
      for (int put = 0; put < puts; put += putsPerTxn) {
        int end = Math.min(put + putsPerTxn, puts);
        take(end - put);
        begin(stubs.get(request++ % CONNECTIONS), put, end, keys);
        if (System.nanoTime() > reportNanos) {
          say(put, puts, startNanos);
          reportNanos += REPORT_NANOS;
        }
      }
      take(PUTS_UNDER_WAY);
      say(puts, puts, startNanos);
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }

  private void take(int many) throws IOException, InterruptedException {
    if (!room.tryAcquire(many, PATIENCE_SECONDS, TimeUnit.SECONDS)) {
      throw new IOException(label + " is not accepting writes");
    }
    if (failure.get() != null) {
      throw new IOException(label + " failed a write", failure.get());
    }
  }

  private void begin(KVStub stub, int from, int to, Keys keys) {
    if (to - from == 1) {
      PutRequest put = put(keys, from);
      send(1, answer -> stub.put(put, answer.as()));
      return;
    }
    TxnRequest.Builder several = TxnRequest.newBuilder();
    for (int put = from; put < to; put++) {
      several.addSuccess(RequestOp.newBuilder().setRequestPut(put(keys, put)));
    }
    TxnRequest txn = several.build();
    send(to - from, answer -> stub.txn(txn, answer.as()));
  }

  private void send(int puts, Consumer<Answer> call) {
    call.accept(new Answer(puts, call));
  }

  private PutRequest put(Keys keys, int number) {
    return PutRequest.newBuilder()
        .setKey(keys.key(number * stride % keys.count()))
        .setValue(values.next(random))
        .build();
  }

  private void say(int done, int puts, long startNanos) {
    System.out.printf(
        Locale.ROOT,
        "%s: %,d of %,d puts, %d s%n",
        label,
        done,
        puts,
        TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos));
  }

  /// Releases a request's permits on completion, or retries it if the server was overloaded.
  private final class Answer {
    private final int puts;
    private final Consumer<Answer> call;

    Answer(int puts, Consumer<Answer> call) {
      this.puts = puts;
      this.call = call;
    }

    <T> StreamObserver<T> as() {
      return new StreamObserver<>() {
        @Override
        public void onNext(T answer) {}

        @Override
        public void onError(Throwable reason) {
          if (Status.fromThrowable(reason).getCode() == Status.Code.RESOURCE_EXHAUSTED) {
            LATER.execute(() -> send(puts, call));
          } else {
            failure.compareAndSet(null, reason);
            room.release(puts);
          }
        }

        @Override
        public void onCompleted() {
          room.release(puts);
        }
      };
    }
  }
}
