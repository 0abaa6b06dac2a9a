package io.kvorum.simulation.workload;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.proto.lock.LockResponse;
import io.kvorum.proto.lock.UnlockRequest;
import io.kvorum.simulation.check.LockModel;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.workload.Client.Reply;
import java.util.Optional;

/// Takes the lock again and again, and makes a fenced write each time. A failed call may still take
/// effect, so the client then gives up its lease.
final class LockWorkload {
  private final Workloads shared;
  private final Client client;
  private final LeaseWorkload leases;
  private final Scheduler scheduler = Scheduler.current();

  /// False if a call with the current lease may still write its key.
  private boolean isSettled;

  LockWorkload(Workloads shared, Client client) {
    this.shared = shared;
    this.client = client;
    this.leases = new LeaseWorkload(shared, client);
  }

  void step() {
    shared.think();
    leases
        .grant()
        .ifPresent(lease -> {
          isSettled = true;
          while (!shared.isStopping() && hold(lease) && isSettled && leases.renew(lease)) {
            shared.think();
          }
          if (scheduler.chance(0.7)) {
            leases.revoke(lease);
          }
        });
  }

  private Client.PendingCall<LockRequest, LockResponse> sendLock(long lease) {
    return client.send(
        client.anyMember(),
        LockGrpc.getLockMethod(),
        LockRequest.newBuilder().setName(LockModel.NAME).setLease(lease).build());
  }

  /// Retries on another member while the first one still works on the call.
  private Optional<LockResponse> lockTwice(long lease) {
    var first = sendLock(lease);
    if (scheduler.chance(0.5)) {
      scheduler.sleepMillis(1, 100);
    }
    isSettled = shared.locks.isQueued(lease);
    var retry = sendLock(lease);
    if (scheduler.chance(0.4)) {
      scheduler.sleepMillis(5, 100);
      first.cancel();
    }
    Reply<LockResponse> reply = retry.await();
    first.cancel();
    if (isSettled && reply.hasError("session is expired")) {
      shared.locks.onLost(lease);
    }
    return reply.response();
  }

  private boolean hold(long lease) {
    long earlierToken = shared.locks.lastToken();
    Optional<LockResponse> lock =
        scheduler.chance(0.5) ? lockTwice(lease) : sendLock(lease).await().response();
    if (lock.isEmpty()) {
      return false;
    }
    ByteString key = lock.get().getKey();
    long token = shared.locks.onAcquired(key, lock.get().getHeader().getRevision(), earlierToken);
    scheduler.timeline().count("lock acquired");
    scheduler.sleepMillis(1, scheduler.chance(0.1) ? 3_000 : 100);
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
