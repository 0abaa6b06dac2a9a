package io.kvorum.server.service.kv;

import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseStatus;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.auth.RequiredAccess.AccessType;
import io.kvorum.server.pipeline.AccessControl;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ResponseHeaders;
import io.kvorum.server.pipeline.admission.MemoryBudget.Size;
import io.kvorum.server.service.kv.ReadExecutor.SizedResponse;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;

/// Lists all leases for `LeaseLeases`, and the keys of one for `LeaseTimeToLive`. There can be
/// millions, so each listing is treated like a range read: authorized, scheduled by cost, and
/// charged to the read budget. Thread-safe.
public final class StoredLeases {
  /// The most bytes that a lease takes in a response.
  private static final int LEASE_BYTES = 13;

  /// The heap that a lease takes while the response is being built.
  private static final int LEASE_HEAP_BYTES = 96;

  private static final Comparator<LeaseRecord> IN_GRANT_ORDER =
      Comparator.comparingLong(LeaseRecord::generation).thenComparingLong(LeaseRecord::id);

  /// The tag and length of a key in the response.
  private static final int FRAMING_BYTES = 4;

  /// The per-key object overhead on the heap.
  private static final int KEY_OVERHEAD_BYTES = 64;

  private final AccessControl access;
  private final ReadExecutor reads;
  private final ResponseHeaders headers;

  StoredLeases(AccessControl access, ReadExecutor reads, ResponseHeaders headers) {
    this.access = access;
    this.reads = reads;
    this.headers = headers;
  }

  /// Sends the IDs of all leases, oldest first, provided that the caller can read all their keys.
  public void sendAll(Reply<LeaseLeasesResponse> reply) {
    reads.submitAuthorized(reply, this::sizeAll);
  }

  private SizedResponse<LeaseLeasesResponse> sizeAll(PinnedRead read) {
    ReadTxn txn = read.txn();
    long count =
        txn.forEachLease(
            lease -> {
              read.throwIfCanceled();
              authorize(txn, lease.id());
            });
    return new SizedResponse<>(
        new Size(count * LEASE_BYTES, count * LEASE_HEAP_BYTES),
        () -> {
          var response =
              LeaseLeasesResponse.newBuilder().setHeader(headers.at(txn.currentRevision()));
          txn.leases().stream()
              .sorted(IN_GRANT_ORDER)
              .forEach(lease -> response.addLeases(LeaseStatus.newBuilder().setID(lease.id())));
          return response.build();
        });
  }

  /// Adds the lease's keys to `response` and sends it, provided that the caller can read all of
  /// them. If the lease has since been revoked, the response reports that instead.
  public void sendWithKeys(LeaseTimeToLiveResponse response, Reply<LeaseTimeToLiveResponse> reply) {
    reads.submitAuthorized(reply, read -> sizeKeys(read.txn(), response));
  }

  private SizedResponse<LeaseTimeToLiveResponse> sizeKeys(
      ReadTxn txn, LeaseTimeToLiveResponse response) {
    long id = response.getID();
    authorize(txn, id);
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

  private void authorize(ReadTxn txn, long leaseId) {
    var required = new RequiredAccess.Leases(AccessType.READ, List.of(new LeaseId(leaseId)));
    var rejection = access.authorize(txn, required);
    if (rejection.isPresent()) {
      throw GrpcErrors.toStatus(rejection.get()).asRuntimeException();
    }
  }
}
