package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.LeaseScanner;
import io.kvorum.mvcc.StoredVersion;
import io.kvorum.proto.admin.LeaseInfo;
import io.kvorum.proto.admin.LeasesRequest;
import io.kvorum.proto.admin.LeasesResponse;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Lists leases with their readable keys (spec/admin.md §3.5).
final class LeaseScan implements StoreScan<LeasesResponse> {
  /// No further key of a lease is listed once its keys take this much heap.
  private static final int MAX_LISTED_BYTES = 128 << 10;

  private static final int KEY_OVERHEAD_BYTES = 64;

  private final LeasesRequest request;
  private final LeaseScanner scanner;

  private LeaseInfo.@Nullable Builder current; // the lease whose keys are being counted
  private long listedBytes;
  private long leaseCount;
  private long responseBytes;
  private boolean isDone;

  /// @throws io.grpc.StatusRuntimeException if the request is invalid
  LeaseScan(LeasesRequest request) {
    StoreScan.checkLimit(request.getLimit());
    StoreScan.checkLimit(request.getKeyLimit());
    this.request = request;
    this.scanner = new LeaseScanner(request.getId() != 0 ? request.getId() : request.getStartId());
  }

  @Override
  public KeyRange range() {
    return KeyRange.prefix(request.getPrefix());
  }

  @Override
  public long retainedBytes() {
    return scanner.retainedBytes() + listedBytes;
  }

  @Override
  public Step<LeasesResponse> next(View view) {
    LeasesResponse.Builder response = LeasesResponse.newBuilder().setHeader(view.header());
    responseBytes = 0;
    if (scanner.advance(view.txn(), (lease, key) -> visit(lease, key, view, response))) {
      finishLease(view, response);
      isDone = true;
    }
    return new Step<>(
        isDone || response.getLeasesCount() > 0 ? Optional.of(response.build()) : Optional.empty(),
        isDone);
  }

  /// Handles a lease itself, for which `key` is empty, or one of its keys. Returns whether the step
  /// may continue.
  private boolean visit(
      LeaseRecord lease, ByteString key, View view, LeasesResponse.Builder response) {
    if (current == null || current.getId() != lease.id()) {
      finishLease(view, response);
      isDone |= request.getId() != 0 && request.getId() != lease.id();
      current = LeaseInfo.newBuilder().setId(lease.id()).setGrantedTtlSeconds(lease.ttlSeconds());
      listedBytes = 0;
    }
    if (!key.isEmpty()) {
      addKey(current, key, view);
    }
    return !isDone && responseBytes < view.targetBytes();
  }

  private void addKey(LeaseInfo.Builder lease, ByteString key, View view) {
    if (!view.isReadable(key)) {
      lease.setHasOtherKeys(true);
      return;
    }
    if (lease.getKeyCount() == 0) {
      Optional<StoredVersion> first = view.txn().versions().chain(key).current();
      first.flatMap(StoredVersion::origin).ifPresent(origin -> lease.setHolder(origin.user()));
    }
    lease.setKeyCount(lease.getKeyCount() + 1);
    if (lease.getKeysCount() < request.getKeyLimit() && listedBytes < MAX_LISTED_BYTES) {
      lease.addKeys(key);
      listedBytes += key.size() + KEY_OVERHEAD_BYTES;
    }
  }

  private void finishLease(View view, LeasesResponse.Builder response) {
    if (current == null || !isVisible(current, view)) {
      return;
    }
    if (request.getLimit() > 0 && leaseCount == request.getLimit()) {
      response.setNextId(current.getId());
      isDone = true;
      return;
    }
    LeaseInfo lease = current.build();
    response.addLeases(lease);
    leaseCount++;
    responseBytes += lease.getSerializedSize();
  }

  /// Returns whether the caller may see a lease: it has a readable key in the range, the request
  /// names it, or the scan covers all keys. Naming a lease is enough, because `LeaseTimeToLive`
  /// already tells any user about a lease whose ID it knows.
  private boolean isVisible(LeaseInfo.Builder lease, View view) {
    return lease.getKeyCount() > 0
        || request.getId() != 0
        || view.readable().equals(List.of(KeyRange.all()));
  }
}
