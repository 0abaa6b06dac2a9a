package io.kvorum.server.kv;

import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.auth.RequiredAccess.Right;
import io.kvorum.server.admission.ReadBudget.Size;
import io.kvorum.server.kv.LargeReads.Sized;
import io.kvorum.server.rpc.AccessControl;
import io.kvorum.server.rpc.GrpcErrors;
import io.kvorum.server.rpc.Reply;
import java.util.List;
import java.util.LongSummaryStatistics;

/// Lists a lease's keys for `LeaseTimeToLive`. There can be millions, so this is treated like a
/// range read: authorized, scheduled by cost, and charged to the read budget.
public final class LeaseKeyReads {
  /// The tag and length of a key in the response.
  private static final int FRAMING_BYTES = 4;

  /// The per-key object overhead on the heap.
  private static final int KEY_OVERHEAD_BYTES = 64;

  private final AccessControl access;
  private final LargeReads reads;

  public LeaseKeyReads(AccessControl access, LargeReads reads) {
    this.access = access;
    this.reads = reads;
  }

  /// Adds the lease's keys to `response` and sends it, provided that the caller can read all of
  /// them. If the lease has since been revoked, the response reports that instead.
  public void addKeys(LeaseTimeToLiveResponse response, Reply<LeaseTimeToLiveResponse> reply) {
    reads.answerAuthorized(reply, read -> sized(read.state(), response));
  }

  private Sized<LeaseTimeToLiveResponse> sized(ReadTxn state, LeaseTimeToLiveResponse response) {
    long id = response.getID();
    var refusal =
        access.refusal(state, new RequiredAccess.Leases(Right.READ, List.of(new LeaseId(id))));
    if (refusal.isPresent()) {
      throw GrpcErrors.statusOf(refusal.get()).asRuntimeException();
    }
    if (!state.hasLease(id)) {
      return new Sized<>(
          Size.ZERO, () -> response.toBuilder().setTTL(-1).clearGrantedTTL().build());
    }
    LongSummaryStatistics keys = new LongSummaryStatistics();
    state.forEachAttached(id, key -> keys.accept(key.size()));
    return new Sized<>(
        new Size(
            keys.getSum() + keys.getCount() * FRAMING_BYTES,
            keys.getSum() + keys.getCount() * KEY_OVERHEAD_BYTES),
        () -> {
          LeaseTimeToLiveResponse.Builder withKeys = response.toBuilder();
          state.forEachAttached(id, withKeys::addKeys);
          return withKeys.build();
        });
  }
}
