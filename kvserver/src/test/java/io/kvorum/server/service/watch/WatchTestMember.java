package io.kvorum.server.service.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.mvcc.watch.WatchLimits;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.auth.SimpleTokenProvider;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.admission.MemoryLedger;
import io.kvorum.server.pipeline.AccessControl;
import io.kvorum.server.pipeline.FixedServingState;
import io.kvorum.server.pipeline.ReadIndexBarrier;
import io.kvorum.server.pipeline.ResponseHeaders;
import io.kvorum.server.rpc.RpcTable;
import io.kvorum.server.transport.grpc.ClientPort;
import io.kvorum.server.transport.net.ListenerSpec;
import io.kvorum.server.transport.net.NettyEventLoops;
import io.kvorum.server.transport.net.PortLimits;
import io.kvorum.server.transport.net.SimpleHttpResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

/// A store, a watch hub and the watch service on a real port. Tests apply writes directly.
final class WatchTestMember implements AutoCloseable {
  static final int MAX_REQUEST_BYTES = 1_572_864;
  static final long CLUSTER_ID = 0xcafe;
  static final long MEMBER_ID = 0xbeef;
  static final long TERM = 7;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final PortLimits LIMITS =
      new PortLimits(
          1_000,
          64L << 20,
          64L << 20,
          1_000,
          2 << 20,
          new PortLimits.KeepAlive(Duration.ofSeconds(5), Duration.ofHours(2), Duration.ZERO),
          false,
          Duration.ofSeconds(10),
          Duration.ofMillis(100));

  private final NettyEventLoops loops = NettyEventLoops.start(2);
  private final ExecutorService workers = Executors.newFixedThreadPool(2);
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final MvccStore store;
  private final WatchHub hub;
  private final ClientPort port;

  WatchTestMember(Path directory, Duration progressInterval) throws IOException {
    this(directory, progressInterval, System::nanoTime);
  }

  /// @param nanoClock the clock of the watches
  WatchTestMember(Path directory, Duration progressInterval, LongSupplier nanoClock)
      throws IOException {
    store =
        MvccStore.open(
            directory, StoreOptions.defaults().withNativeBudgetBytes(16L << 20).withUndoWindow());
    keepUndoWindow(false);
    hub = new WatchHub(store, WatchLimits.DEFAULT, workers, nanoClock);
    WatchService service =
        new WatchService(
            hub,
            new ResponseHeaders(CLUSTER_ID, new MemberId(MEMBER_ID), () -> TERM, () -> 0),
            loops,
            new ProgressNotifyScheduler(timer, () -> 0.5, progressInterval),
            new WatchService.SendOptions(
                new RequestSizes(MAX_REQUEST_BYTES).watchFragmentBytes(), workers),
            new AccessControl(
                store,
                new SimpleTokenProvider(TIMEOUT, System::nanoTime),
                false,
                new ReadIndexBarrier(
                    (loop, _, callback) -> loop.execute(callback::onReadReady),
                    new FixedServingState(true, false),
                    loops)));
    port =
        ClientPort.open(
            LIMITS,
            loops,
            Optional.empty(),
            List.of(
                new ListenerSpec(
                    new ListenUrl(ListenUrl.Scheme.HTTP, "127.0.0.1", 0, "http://127.0.0.1:0"),
                    new ListenerSpec.GrpcServices(
                        RpcTable.SERVER,
                        List.of(service.bindService()),
                        List.of(),
                        List.of(),
                        UnaryOperator.identity()),
                    exchange -> exchange.send(SimpleHttpResponse.text(404, "")))),
            _ -> {});
  }

  ManagedChannel connect() {
    return channelBuilder().build();
  }

  /// Returns a channel whose streams accept only 64 KiB that they have not read.
  ManagedChannel connectWithSmallWindow() {
    return channelBuilder().flowControlWindow(64 << 10).build();
  }

  private NettyChannelBuilder channelBuilder() {
    return NettyChannelBuilder.forAddress((InetSocketAddress) port.addresses().getFirst())
        .usePlaintext()
        .maxInboundMessageSize(Integer.MAX_VALUE);
  }

  /// Waits until `count` events have been handed to streams.
  void awaitSentEvents(int count) {
    await(() -> hub.stats().sentEvents() >= count);
  }

  /// Waits until responses hold between `minBytes` and `maxBytes`, inclusive.
  void awaitResponseMemory(long minBytes, long maxBytes) {
    await(() -> {
      long bytes = ledger().responses().usedBytes();
      return bytes >= minBytes && bytes <= maxBytes;
    });
  }

  /// Waits until the store has no open reads.
  void awaitNoOpenReads() {
    await(() -> store.openReadCount() == 0);
  }

  private static void await(BooleanSupplier condition) {
    long startNanos = System.nanoTime();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - startNanos).isLessThan(TIMEOUT.toNanos());
      Thread.onSpinWait();
    }
  }

  /// Sets whether later compactions leave all of their history in the undo window, or none.
  void keepUndoWindow(boolean keeps) {
    store.undoWindow().trim(keeps ? -1 : Long.MAX_VALUE, -1);
  }

  MemoryLedger ledger() {
    return port.ledger();
  }

  WatchHub hub() {
    return hub;
  }

  long put(String key, String value) {
    return write(txn -> txn.put(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(value), 0));
  }

  long delete(String key) {
    return write(txn -> txn.deleteRange(KeyRange.single(ByteString.copyFromUtf8(key))));
  }

  long write(Consumer<WriteTxn> command) {
    ApplyBatch batch = store.newBatch();
    WriteTxn txn = batch.beginWrite();
    command.accept(txn);
    txn.end();
    publish(batch);
    return store.currentRevision();
  }

  /// Applies an entry that changes no keys.
  void apply(Consumer<ApplyBatch> entry) {
    ApplyBatch batch = store.newBatch();
    entry.accept(batch);
    publish(batch);
  }

  void compact(long revision) {
    ApplyBatch batch = store.newBatch();
    batch.compact(revision);
    publish(batch);
    CompletableFuture<Void> gone = store.compactPhysically(revision);
    while (!gone.isDone()) {
      publish(store.newBatch()); // each commit purges some tombstones
    }
  }

  private void publish(ApplyBatch batch) {
    batch.commit(store.appliedIndex() + 1, TERM);
    List<ChangeSet> changes = batch.changes();
    hub.publish(changes, store.currentRevision(), store.compactedRevision());
  }

  @Override
  public void close() {
    port.close();
    loops.close();
    hub.close();
    workers.close();
    timer.shutdownNow();
    store.close();
  }
}
