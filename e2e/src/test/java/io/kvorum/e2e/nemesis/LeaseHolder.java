package io.kvorum.e2e.nemesis;

import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.Values;
import io.kvorum.e2e.history.LeaseRecord;
import io.kvorum.e2e.history.Outcome.Completed;
import io.kvorum.e2e.history.Request;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// A client that cycles through leases. It grants a lease, attaches keys, renews it on random
/// members, and then revokes it or lets it expire.
final class LeaseHolder implements AutoCloseable {
  static final String PREFIX = "l/";
  private static final int MIN_TTL_SECONDS = 2;
  private static final int MAX_TTL_SECONDS = 4;
  private static final int MAX_PAUSE_MILLIS = 900;
  private static final int RPC_TIMEOUT_SECONDS = 2;

  private final String name;
  private final RpcClient client;
  private final List<ManagedChannel> members;
  private final Recorder recorder;
  private final SplittableRandom random;
  private final Queue<LeaseRecord> leases = new ConcurrentLinkedQueue<>();
  private int writes;

  LeaseHolder(
      String name,
      RpcClient client,
      ClusterConnector clusterConnector,
      Recorder recorder,
      SplittableRandom random) {
    this.name = name;
    this.client = client;
    this.members = clusterConnector.channels();
    this.recorder = recorder;
    this.random = random;
  }

  /// Cycles through leases until `isStopped` returns true.
  void run(BooleanSupplier isStopped) throws InterruptedException {
    while (!isStopped.getAsBoolean()) {
      runOneLease(isStopped);
      pause();
    }
  }

  private void pause() throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
  }

  private void runOneLease(BooleanSupplier isStopped) throws InterruptedException {
    Duration ttl = Duration.ofSeconds(random.nextInt(MIN_TTL_SECONDS, MAX_TTL_SECONDS + 1));
    long invokedNanos = System.nanoTime();
    Optional<LeaseGrantResponse> granted =
        recorder.callUnrecorded("grant", () -> client.lease().grant(ttl));
    if (granted.isEmpty()) {
      return;
    }
    long id = granted.get().getID();
    List<String> keys = keys();
    LeaseRecord lease =
        new LeaseRecord(id, TimeUnit.SECONDS.toNanos(granted.get().getTTL()), keys)
            .recordRenewal(invokedNanos);
    leases.add(lease);
    keys.forEach(key -> put(key, id));
    int renewals = random.nextInt(8);
    for (int i = 0; i < renewals && !isStopped.getAsBoolean(); i++) {
      pause();
      if (!keepAlive(lease, id)) {
        return;
      }
    }
    if (random.nextBoolean()) {
      lease.recordRevocation();
      var _ = recorder.callUnrecorded("revoke", () -> client.lease().revoke(id));
    }
  }

  private List<String> keys() {
    List<String> keys = new ArrayList<>();
    int count = random.nextInt(1, 4);
    for (int i = 0; i < count; i++) {
      keys.add(PREFIX + name + "-" + ++writes);
    }
    return keys;
  }

  private void put(String key, long lease) {
    String value = Values.label(key, random);
    var _ =
        recorder.call(
            name,
            new Request.Put(key, value),
            () -> client.kv().put(KvWorker.putOf(key, value).lease(lease)),
            response -> Completed.write(response.getHeader().getRevision()));
  }

  /// Sends a keep-alive to one member. Returns whether the lease may still exist.
  private boolean keepAlive(LeaseRecord lease, long id) {
    long invokedNanos = System.nanoTime();
    KeepAliveObserver keepAliveObserver = new KeepAliveObserver();
    LeaseGrpc.newStub(members.get(random.nextInt(members.size())))
        .withDeadlineAfter(RPC_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .leaseKeepAlive(keepAliveObserver)
        .onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
    Optional<LeaseKeepAliveResponse> renewed = keepAliveObserver.future.join();
    long returnedNanos = System.nanoTime();
    if (renewed.isEmpty()) {
      recorder.count("keep-alive", "unknown");
      return true;
    }
    if (renewed.get().getTTL() > 0) {
      lease.recordRenewal(invokedNanos);
      recorder.count("keep-alive", "done");
      return true;
    }
    lease.recordAbsent(returnedNanos);
    recorder.count("keep-alive", "not applied");
    return false;
  }

  /// Returns every lease this client has held.
  List<LeaseRecord> leases() {
    return List.copyOf(leases);
  }

  @Override
  public void close() {
    members.forEach(ManagedChannel::shutdownNow);
  }

  /// Captures the first response of a stream, or empty if the stream fails.
  private static final class KeepAliveObserver implements StreamObserver<LeaseKeepAliveResponse> {
    final CompletableFuture<Optional<LeaseKeepAliveResponse>> future = new CompletableFuture<>();

    @Override
    public void onNext(LeaseKeepAliveResponse response) {
      future.complete(Optional.of(response));
    }

    @Override
    public void onError(Throwable error) {
      future.complete(Optional.empty());
    }

    @Override
    public void onCompleted() {
      future.complete(Optional.empty());
    }
  }
}
