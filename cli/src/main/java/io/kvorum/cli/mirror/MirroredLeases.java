package io.kvorum.cli.mirror;

import io.kvorum.client.Client;
import io.kvorum.client.ClientException;
import io.kvorum.client.KeepAlive;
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

/// The leases of the copied keys. Each is granted here with the id and the TTL that it has at the
/// source, and kept alive for as long as it lives there. So a key vanishes here only after it has
/// vanished there.
final class MirroredLeases {
  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final RetryingClient source;
  private final RetryingClient destination;
  private final Map<Long, KeepAlive> kept = new HashMap<>();
  private final Set<Long> lost = ConcurrentHashMap.newKeySet();
  private long checkedNanos = System.nanoTime();

  MirroredLeases(RetryingClient source, RetryingClient destination) {
    this.source = source;
    this.destination = destination;
  }

  /// Begins to renew the leases that an earlier round or mirror has copied, before they end here.
  void resume() {
    Set<Long> here = ids(destination.ask(MirroredLeases::list));
    kept.keySet().stream().filter(id -> !here.contains(id)).toList().forEach(this::forget);
    lost.clear();
    copy(ids(source.ask(MirroredLeases::list)).stream().filter(here::contains));
  }

  /// Copies the leases of these pairs.
  void copyOf(Collection<KeyValue> pairs) {
    copy(pairs.stream().map(KeyValue::getLease).filter(id -> id != 0).distinct());
  }

  private void copy(Stream<Long> ids) {
    List<Long> missing = ids.filter(id -> !kept.containsKey(id)).toList();
    List<LeaseTimeToLiveResponse> alive =
        timesToLive(missing).stream().filter(MirroredLeases::exists).toList();
    List<LeaseGrantResponse> _ = destination.askAll(alive, MirroredLeases::grant);
    for (LeaseTimeToLiveResponse lease : alive) {
      long id = lease.getID();
      KeepAlive renewal = destination.client().lease().keepAlive(id, ttl(lease));
      var _ = renewal.lost().thenRun(() -> lost.add(id));
      kept.put(id, renewal);
    }
  }

  private List<LeaseTimeToLiveResponse> timesToLive(List<Long> ids) {
    return source.askAll(ids, (client, id) -> client.lease().timeToLive(id));
  }

  /// Whether there is such a lease. Its time may be over already, but then its keys are deleted
  /// soon.
  private static boolean exists(LeaseTimeToLiveResponse lease) {
    return lease.getGrantedTTL() > 0;
  }

  private static CompletableFuture<LeaseLeasesResponse> list(Client client) {
    return client.lease().list();
  }

  private static Set<Long> ids(LeaseLeasesResponse leases) {
    return leases.getLeasesList().stream().map(LeaseStatus::getID).collect(Collectors.toSet());
  }

  private static Duration ttl(LeaseTimeToLiveResponse lease) {
    return Duration.ofSeconds(lease.getGrantedTTL());
  }

  private static CompletableFuture<LeaseGrantResponse> grant(
      Client client, LeaseTimeToLiveResponse lease) {
    return client
        .lease()
        .grant(lease.getID(), ttl(lease))
        .exceptionallyCompose(
            failure ->
                isThereAlready(failure)
                    ? CompletableFuture.completedFuture(LeaseGrantResponse.getDefaultInstance())
                    : CompletableFuture.failedFuture(failure));
  }

  private static boolean isThereAlready(Throwable failure) {
    return failure instanceof ClientException refusal
        && "etcdserver: lease already exists".equals(refusal.getMessage());
  }

  /// The lease for the copy of a pair. There is none if the lease has ended at the source: the
  /// mirror will soon hear that the key was deleted.
  long of(KeyValue pair) {
    return kept.containsKey(pair.getLease()) ? pair.getLease() : 0;
  }

  /// Whether the pair had a lease that has ended at the source.
  boolean hasEnded(KeyValue pair) {
    return of(pair) != pair.getLease();
  }

  /// Checks that no copied lease has ended here, which deletes its keys.
  void requireAll() {
    if (!lost.isEmpty()) {
      throw new ResyncException("a copied lease has ended here");
    }
  }

  /// Stops renewing the leases that have ended at the source, if that was not checked lately. A
  /// member may list too few if it is behind, so it is also asked for each that it does not list.
  /// If it does not answer, all are renewed: nobody knows whether they have ended.
  void forgetEnded() {
    if (System.nanoTime() - checkedNanos < CHECK_NANOS) {
      return;
    }
    checkedNanos = System.nanoTime();
    Optional<Set<Long>> alive = source.askOnce(MirroredLeases::list).map(MirroredLeases::ids);
    if (alive.isPresent()) {
      List<Long> missing = kept.keySet().stream().filter(id -> !alive.get().contains(id)).toList();
      timesToLive(missing).stream()
          .filter(lease -> !exists(lease))
          .forEach(lease -> forget(lease.getID()));
    }
  }

  private void forget(long id) {
    Optional.ofNullable(kept.remove(id)).ifPresent(KeepAlive::close);
  }

  /// Renews all leases a last time, so that each has its whole TTL when the mirror ends.
  void renewAll() {
    var _ =
        destination.askAll(List.copyOf(kept.keySet()), (client, id) -> client.lease().renew(id));
  }
}
