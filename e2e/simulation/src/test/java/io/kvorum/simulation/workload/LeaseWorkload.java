package io.kvorum.simulation.workload;

import static io.kvorum.simulation.check.Violation.Guarantee.LEASE;

import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.simulation.check.LeaseModel;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedHost;
import io.kvorum.simulation.workload.Client.Reply;
import java.time.Duration;
import java.util.OptionalLong;

/// Takes a lease and shares it, renews it, often at the last moment, and then revokes or abandons
/// it.
final class LeaseWorkload {
  static final Duration MAX_TTL = Duration.ofSeconds(15);

  private static final Duration MIN_TTL = Duration.ofSeconds(2);

  /// How long the leader usually takes to notice that a lease has expired.
  private static final long TICK_NANOS = 100_000_000;

  private static final int MAX_SHARED_LEASES = 4;

  private final Workloads shared;
  private final Client client;
  private final Scheduler scheduler = Scheduler.current();
  private long ttlSeconds;

  /// False if a keep-alive may still be in flight.
  private boolean isSettled;

  LeaseWorkload(Workloads shared, Client client) {
    this.shared = shared;
    this.client = client;
  }

  void step() {
    grant().ifPresent(this::use);
  }

  private void use(long id) {
    shared.sharedLeases.add(id);
    if (shared.sharedLeases.size() > MAX_SHARED_LEASES) {
      shared.sharedLeases.removeFirst();
    }
    boolean isAlive = true;
    while (isAlive && !shared.isStopping() && scheduler.chance(0.7)) {
      scheduler.sleep((long) (ttlSeconds * 1e9 * scheduler.random().nextDouble(1.1)));
      isAlive = renew(id);
    }
    if (scheduler.chance(0.3)) {
      revoke(id);
    } else {
      while (isSettled && !shared.isStopping() && checkTimeToLive(id)) {
        scheduler.sleepMillis(200, 2_000);
      }
    }
  }

  /// Revokes a lease just as it expires, and at once grants the same ID again. The expiry must not
  /// hit the new lease.
  void reuseId() {
    long id = shared.nextId();
    long deadlineNanos = scheduler.nowNanos() + MIN_TTL.toNanos();
    if (grant(id, MIN_TTL.toSeconds()).isEmpty()) {
      return;
    }
    scheduler.sleep(deadlineNanos - scheduler.nowNanos() + scheduler.random().nextLong(TICK_NANOS));
    shared.leases.beforeRevoke(id);
    SimulatedHost member = client.anyMember();
    long sentNanos = scheduler.nowNanos();
    var revocation =
        client.send(
            member,
            LeaseGrpc.getLeaseRevokeMethod(),
            LeaseRevokeRequest.newBuilder().setID(id).build());
    var grant = client.send(member, LeaseGrpc.getLeaseGrantMethod(), grantRequest(id));
    // If the old lease has expired instead, the revocation may have ended the new one.
    if (revocation.await().isOk() && grant.await().isOk() && shared.leases.wasRevoked(id)) {
      scheduler.timeline().count("lease ID reused");
      shared.leases.onReused(id);
      var _ = mark(id, sentNanos);
    }
  }

  /// Returns a new lease with its marker key, if both calls succeed.
  OptionalLong grant() {
    return grant(shared.nextId(), scheduler.logUniform(MIN_TTL.toSeconds(), MAX_TTL.toSeconds()));
  }

  private OptionalLong grant(long id, long seconds) {
    long sentNanos = scheduler.nowNanos();
    ttlSeconds = seconds;
    isSettled = true;
    return client.call(LeaseGrpc.getLeaseGrantMethod(), grantRequest(id)).isOk()
        ? mark(id, sentNanos)
        : OptionalLong.empty();
  }

  private LeaseGrantRequest grantRequest(long id) {
    return LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds).build();
  }

  private OptionalLong mark(long id, long sentNanos) {
    shared.leases.onRenewed(id, sentNanos, ttlSeconds);
    Reply<?> marker = shared.execute(client, shared.put(LeaseModel.markerKey(id), id));
    if (marker.hasError("lease not found")) {
      shared.leases.onNotFound(id);
    }
    return marker.isOk() ? OptionalLong.of(id) : OptionalLong.empty();
  }

  /// Returns false if the lease is known to be gone.
  boolean renew(long id) {
    long sentNanos = scheduler.nowNanos();
    Reply<LeaseKeepAliveResponse> reply =
        client.call(
            LeaseGrpc.getLeaseKeepAliveMethod(),
            LeaseKeepAliveRequest.newBuilder().setID(id).build());
    if (reply.response().isEmpty()) {
      isSettled = false;
      return true;
    }
    long ttl = reply.response().get().getTTL();
    if (ttl > 0) {
      shared.leases.onRenewed(id, sentNanos, ttl);
    } else {
      shared.leases.onNotFound(id);
    }
    return ttl > 0;
  }

  void revoke(long id) {
    shared.leases.beforeRevoke(id);
    client.call(
        LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.newBuilder().setID(id).build());
  }

  /// Checks that a new leader has not started the TTL over, and returns whether there is any left.
  private boolean checkTimeToLive(long id) {
    long sentNanos = scheduler.nowNanos();
    long maxSeconds = shared.leases.maxRemainingSeconds(id);
    long ttl =
        client
            .call(
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseTimeToLiveRequest.newBuilder().setID(id).build())
            .response()
            .map(LeaseTimeToLiveResponse::getTTL)
            .orElse(1L);
    LEASE.check(
        ttl <= maxSeconds + Duration.ofNanos(scheduler.nowNanos() - sentNanos).toSeconds(),
        "lease %s has %s s left, but its checkpoint allows %s s",
        id,
        ttl,
        maxSeconds);
    return ttl > 0;
  }
}
