package io.kvorum.cli.mirror;

import io.kvorum.client.core.KeepAlive;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseStatus;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Tracks the leases of replicated keys. Each lease is granted on the destination with its original
/// ID and TTL, and kept alive while it exists on the source, so it never expires on the destination
/// first.
final class MirroredLeases {
  private static final long PRUNE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final RetryingClient source;
  private final RetryingClient destination;
  private final Map<Long, KeepAlive> keepAlives = new HashMap<>();
  private final Set<Long> lostLeaseIds = ConcurrentHashMap.newKeySet();
  private long lastPruneNanos = System.nanoTime();

  MirroredLeases(RetryingClient source, RetryingClient destination) {
    this.source = source;
    this.destination = destination;
  }

  /// Resumes renewing leases replicated by an earlier attempt or process, before they expire.
  void resume() {
    Set<Long> existingIds = ids(destination.call(MirroredLeases::list));
    keepAlives.keySet().stream()
        .filter(id -> !existingIds.contains(id))
        .toList()
        .forEach(this::stopRenewing);
    lostLeaseIds.clear();
    replicate(ids(source.call(MirroredLeases::list)).stream().filter(existingIds::contains));
  }

  /// Replicates the leases that `keyValues` are attached to.
  void replicateFor(Collection<KeyValue> keyValues) {
    replicate(keyValues.stream().map(KeyValue::getLease).filter(id -> id != 0).distinct());
  }

  private void replicate(Stream<Long> ids) {
    List<Long> missingIds = ids.filter(id -> !keepAlives.containsKey(id)).toList();
    List<LeaseTimeToLiveResponse> liveLeases =
        fetchTimeToLive(missingIds).stream().filter(MirroredLeases::exists).toList();
    destination.callEach(liveLeases, MirroredLeases::grantIfAbsent);
    for (LeaseTimeToLiveResponse lease : liveLeases) {
      long id = lease.getID();
      KeepAlive keepAlive = destination.client().lease().keepAlive(id, ttl(lease));
      var _ = keepAlive.lost().thenRun(() -> lostLeaseIds.add(id));
      keepAlives.put(id, keepAlive);
    }
  }

  /// Returns the lease ID to use for `sourceKv` on the destination, or 0 if the lease has expired
  /// on the source, in which case the key's delete event is about to arrive.
  long leaseFor(KeyValue sourceKv) {
    return keepAlives.containsKey(sourceKv.getLease()) ? sourceKv.getLease() : 0;
  }

  /// Whether `sourceKv` is attached to a lease that has expired on the source.
  boolean isExpired(KeyValue sourceKv) {
    return leaseFor(sourceKv) != sourceKv.getLease();
  }

  /// Forces a resync if the destination has lost a lease, and with it the attached keys.
  void checkForLostLeases() {
    if (!lostLeaseIds.isEmpty()) {
      throw new ResyncException("a replicated lease expired on the destination");
    }
  }

  void pruneIfDue() {
    if (System.nanoTime() - lastPruneNanos >= PRUNE_INTERVAL_NANOS) {
      lastPruneNanos = System.nanoTime();
      prune();
    }
  }

  /// Stops renewing the leases that have expired on the source. A lagging member may omit live
  /// leases from its list, so each missing one is confirmed individually. While the source is
  /// unreachable, all leases are kept.
  void prune() {
    Optional<Set<Long>> sourceLeaseIds =
        source.tryCall(MirroredLeases::list).map(MirroredLeases::ids);
    if (sourceLeaseIds.isPresent()) {
      List<Long> missingIds =
          keepAlives.keySet().stream().filter(id -> !sourceLeaseIds.get().contains(id)).toList();
      fetchTimeToLive(missingIds).stream()
          .filter(lease -> !exists(lease))
          .forEach(lease -> stopRenewing(lease.getID()));
    }
  }

  /// Renews every lease once more, so that each has its full TTL when the mirror exits.
  void renewAll() {
    destination.callEach(
        List.copyOf(keepAlives.keySet()), (client, id) -> client.lease().renew(id));
  }

  private void stopRenewing(long id) {
    Optional.ofNullable(keepAlives.remove(id)).ifPresent(KeepAlive::close);
  }

  private List<LeaseTimeToLiveResponse> fetchTimeToLive(List<Long> ids) {
    return source.callEach(ids, (client, id) -> client.lease().timeToLive(id));
  }

  /// True until the lease is revoked, which happens shortly after its TTL runs out.
  private static boolean exists(LeaseTimeToLiveResponse lease) {
    return lease.getGrantedTTL() > 0;
  }

  private static CompletableFuture<LeaseLeasesResponse> list(RpcClient client) {
    return client.lease().list();
  }

  private static Set<Long> ids(LeaseLeasesResponse leases) {
    return leases.getLeasesList().stream().map(LeaseStatus::getID).collect(Collectors.toSet());
  }

  private static Duration ttl(LeaseTimeToLiveResponse lease) {
    return Duration.ofSeconds(lease.getGrantedTTL());
  }

  private static CompletableFuture<LeaseGrantResponse> grantIfAbsent(
      RpcClient client, LeaseTimeToLiveResponse lease) {
    return client
        .lease()
        .grant(lease.getID(), ttl(lease))
        .exceptionallyCompose(
            error ->
                isAlreadyGranted(error)
                    ? CompletableFuture.completedFuture(LeaseGrantResponse.getDefaultInstance())
                    : CompletableFuture.failedFuture(error));
  }

  private static boolean isAlreadyGranted(Throwable error) {
    return error instanceof RpcException
        && "etcdserver: lease already exists".equals(error.getMessage());
  }
}
