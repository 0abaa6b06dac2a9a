package io.kvorum.simulation.workload;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.proto.lock.LockResponse;
import io.kvorum.proto.lock.UnlockRequest;
import io.kvorum.simulation.check.LockChecker;
import io.kvorum.simulation.machine.Scheduler;
import java.util.Optional;

/// Takes the lock again and again, and makes a fenced write each time. A failed call may still take
/// effect, so the client then gives up its lease.
final class LockWorkload {
  private final Workloads shared;
  private final Client client;
  private final LeaseWorkload leases;
  private final Scheduler scheduler = Scheduler.current();

  LockWorkload(Workloads shared, Client client) {
    this.shared = shared;
    this.client = client;
    this.leases = new LeaseWorkload(shared, client);
  }

  void step() {
    leases
        .grant()
        .ifPresent(
            lease -> {
              while (!shared.isStopping() && hold(lease) && leases.renew(lease)) {
                shared.think();
              }
              if (scheduler.chance(0.7)) {
                leases.revoke(lease);
              }
            });
  }

  private boolean hold(long lease) {
    long earlierToken = shared.locks.lastToken();
    Optional<LockResponse> lock =
        client
            .call(
                LockGrpc.getLockMethod(),
                LockRequest.newBuilder().setName(LockChecker.NAME).setLease(lease).build())
            .response();
    if (lock.isEmpty()) {
      return false;
    }
    ByteString key = lock.get().getKey();
    long token = shared.locks.onAcquired(key, lock.get().getHeader().getRevision(), earlierToken);
    scheduler.timeline().count("lock acquired");
    scheduler.sleepMillis(1, 3_000);
    TxnRequest.Builder fenced =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(key)
                    .setTarget(Compare.CompareTarget.CREATE)
                    .setCreateRevision(token))
            .addSuccess(shared.put(Workloads.key(0), 0));
    shared.execute(client, RequestOp.newBuilder().setRequestTxn(fenced).build());
    shared.locks.beforeUnlock(key);
    return client
        .call(LockGrpc.getUnlockMethod(), UnlockRequest.newBuilder().setKey(key).build())
        .isOk();
  }
}
