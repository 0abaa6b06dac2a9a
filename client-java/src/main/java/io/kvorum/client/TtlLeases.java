package io.kvorum.client;

import io.kvorum.client.core.LeaseClient;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// The leases of keys with a TTL, which nobody keeps alive. Keys that expire at about the same time
/// share one, because each lease takes memory on every member until it expires. Thread-safe.
///
/// Ending such a lease to delete one key would delete unrelated ones too, so the API never reveals
/// it. Its ID has a prefix, by which any client can tell it from the others when it reads a key.
final class TtlLeases {
  /// How much longer than a key's TTL its lease can last: a twentieth, within these bounds.
  private static final int SLACK_DIVISOR = 20;

  private static final Duration MIN_SLACK = Duration.ofSeconds(1);
  private static final Duration MAX_SLACK = Duration.ofSeconds(60);

  /// Bounds the keys that one expiry deletes.
  private static final int MAX_USES = 1000;

  /// The upper 24 bits of the IDs, which are arbitrary.
  private static final long ID_PREFIX = 0x77154a;

  private static final int RANDOM_BITS = 40;

  private static final class SharedLease {
    final CompletableFuture<Long> id = new CompletableFuture<>();
    final Duration grantTimeout;
    int uses = 1;

    SharedLease(Duration grantTimeout) {
      this.grantTimeout = grantTimeout;
    }

    boolean isUsableWithin(Duration timeout) {
      return id.isDone() || grantTimeout.equals(timeout);
    }
  }

  private final LeaseClient client;
  private final SecureRandom random = new SecureRandom();
  private final long originNanos = System.nanoTime();

  /// By the earliest time after `originNanos` at which they can expire. Guarded by itself.
  private final NavigableMap<Duration, SharedLease> leases = new TreeMap<>();

  TtlLeases(LeaseClient client) {
    this.client = client;
  }

  static boolean isShared(long leaseId) {
    return leaseId >>> RANDOM_BITS == ID_PREFIX;
  }

  /// Returns the ID of a lease that lasts for at least `ttl` from now.
  CompletableFuture<Long> leaseFor(Duration ttl, Duration timeout) {
    Duration now = Duration.ofNanos(System.nanoTime() - originNanos);
    // Whole seconds, as the server grants them.
    Duration leaseTtl = Duration.ofSeconds(ttl.plus(slack(ttl)).minusNanos(1).toSeconds() + 1);
    SharedLease created = new SharedLease(timeout);
    synchronized (leases) {
      leases.headMap(now).clear();
      Map.Entry<Duration, SharedLease> next = leases.ceilingEntry(now.plus(ttl));
      if (next != null
          && next.getKey().compareTo(now.plus(leaseTtl)) <= 0
          && next.getValue().isUsableWithin(timeout)) {
        SharedLease lease = next.getValue();
        if (++lease.uses == MAX_USES) {
          leases.remove(next.getKey());
        }
        return lease.id;
      }
      leases.put(now.plus(leaseTtl), created);
    }
    var unused =
        client
            .withTimeout(timeout)
            .grant(ID_PREFIX << RANDOM_BITS | random.nextLong(1L << RANDOM_BITS), leaseTtl)
            .whenComplete((granted, failure) -> {
              if (failure == null) {
                created.id.complete(granted.getID());
                return;
              }
              synchronized (leases) {
                leases.remove(now.plus(leaseTtl), created);
              }
              created.id.completeExceptionally(failure);
            });
    return created.id;
  }

  private static Duration slack(Duration ttl) {
    Duration slack = ttl.dividedBy(SLACK_DIVISOR);
    if (slack.compareTo(MIN_SLACK) < 0) {
      return MIN_SLACK;
    }
    return slack.compareTo(MAX_SLACK) > 0 ? MAX_SLACK : slack;
  }

  /// Stops using the current leases, one of which has turned out to be gone.
  void clear() {
    synchronized (leases) {
      leases.clear();
    }
  }
}
