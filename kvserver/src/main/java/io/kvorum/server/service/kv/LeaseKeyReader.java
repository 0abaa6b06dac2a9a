package io.kvorum.server.service.kv;

import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.auth.RequiredAccess.AccessType;
import io.kvorum.server.pipeline.AccessControl;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.admission.ReadBudget.Size;
import io.kvorum.server.service.kv.ReadExecutor.SizedResponse;
import java.util.List;
import java.util.LongSummaryStatistics;

/// Lists a lease's keys for `LeaseTimeToLive`. There can be millions, so this is treated like a
/// range read: authorized, scheduled by cost, and charged to the read budget.
final class LeaseKeyReader {
  /// The tag and length of a key in the response.
  private static final int FRAMING_BYTES = 4;

  /// The per-key object overhead on the heap.
  private static final int KEY_OVERHEAD_BYTES = 64;

  private final AccessControl access;
  private final ReadExecutor reads;

  LeaseKeyReader(AccessControl access, ReadExecutor reads) {
    this.access = access;
    this.reads = reads;
  }

  /// Adds the lease's keys to `response` and sends it, provided that the caller can read all of
  /// them. If the lease has since been revoked, the response reports that instead.
  void addKeys(LeaseTimeToLiveResponse response, Reply<LeaseTimeToLiveResponse> reply) {
    reads.submitAuthorized(reply, read -> computeSize(read.txn(), response));
  }

  private SizedResponse<LeaseTimeToLiveResponse> computeSize(
      ReadTxn txn, LeaseTimeToLiveResponse response) {
    long id = response.getID();
    var rejection =
        access.authorize(txn, new RequiredAccess.Leases(AccessType.READ, List.of(new LeaseId(id))));
    if (rejection.isPresent()) {
      throw GrpcErrors.toStatus(rejection.get()).asRuntimeException();
    }
    if (!txn.hasLease(id)) {
      return new SizedResponse<>(
          Size.ZERO, () -> response.toBuilder().setTTL(-1).clearGrantedTTL().build());
    }
    LongSummaryStatistics keys = new LongSummaryStatistics();
    txn.forEachAttachedKey(id, key -> keys.accept(key.size()));
    return new SizedResponse<>(
        new Size(
            keys.getSum() + keys.getCount() * FRAMING_BYTES,
            keys.getSum() + keys.getCount() * KEY_OVERHEAD_BYTES),
        () -> {
          LeaseTimeToLiveResponse.Builder withKeys = response.toBuilder();
          txn.forEachAttachedKey(id, withKeys::addKeys);
          return withKeys.build();
        });
  }
}
