package io.kvorum.server.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.StoredVersion;
import io.kvorum.mvcc.VersionChain;
import io.kvorum.proto.admin.RollbackAction;
import io.kvorum.proto.admin.RollbackAction.Kind;
import io.kvorum.proto.admin.RollbackAction.Result;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.auth.RequiredAccess.AccessType;
import io.kvorum.replica.auth.RequiredAccess.KeyAccess;
import io.kvorum.server.rpc.AccessControl;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Decides what a rollback does to each key (spec/admin.md §4.3). It predicts the checks that the
/// applier makes, so a transaction fails only if the store changes in the meantime.
final class RollbackPlanner {
  private static final int MAX_CACHED_LEASES = 256;

  private final AccessControl access;
  private final long targetRevision;
  private final long baseRevision;
  private final boolean includesLeased;

  /// Whether the caller may attach keys to a lease. Finding out reads all of the lease's keys.
  private final Map<Long, Boolean> leasePermissions = new HashMap<>();

  /// What to do to one key. Valid only during the step that planned it.
  ///
  /// @param target the version to put, or empty to delete the key
  /// @param guardRevision the mod revision that the key must still have; 0 if it must be absent
  record Plan(
      RollbackAction action, Optional<StoredVersion> target, long guardRevision, long lease) {
    /// Adds the guard and the write to a transaction. This loads the value.
    void addTo(TxnRequest.Builder txn) {
      ByteString key = action.getKey();
      txn.addCompareBuilder()
          .setKey(key)
          .setTarget(Compare.CompareTarget.MOD)
          .setResult(Compare.CompareResult.EQUAL)
          .setModRevision(guardRevision);
      if (target.isPresent()) {
        txn.addSuccessBuilder()
            .setRequestPut(
                PutRequest.newBuilder()
                    .setKey(key)
                    .setValue(target.get().load().value())
                    .setLease(lease));
      } else {
        txn.addSuccessBuilder().setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key));
      }
    }
  }

  RollbackPlanner(
      AccessControl access, long targetRevision, long baseRevision, boolean includesLeased) {
    this.access = access;
    this.targetRevision = targetRevision;
    this.baseRevision = baseRevision;
    this.includesLeased = includesLeased;
  }

  long targetRevision() {
    return targetRevision;
  }

  /// Returns the plan for a key, or empty if there is nothing to undo.
  Optional<Plan> plan(VersionChain key, ReadTxn txn) {
    Optional<StoredVersion> target = key.at(targetRevision);
    Optional<StoredVersion> base = key.at(baseRevision);
    boolean hasChanged = modRevision(key.current()) != modRevision(base);
    if (ChangedKeys.isSame(target, base)
        || (hasChanged && ChangedKeys.isSame(target, key.current()))) {
      return Optional.empty();
    }
    long lease = lease(target) != 0 && txn.hasLease(lease(target)) ? lease(target) : 0;
    Result result;
    if (!includesLeased && (lease(target) != 0 || lease(base) != 0)) {
      result = Result.SKIPPED_LEASED;
    } else if (!mayWrite(key.key(), txn) || (lease != 0 && !mayAttachTo(lease, txn))) {
      result = Result.SKIPPED_DENIED;
    } else {
      result = hasChanged ? Result.CONFLICT : Result.APPLIED;
    }
    Kind kind = target.isEmpty() ? Kind.DELETE : base.isEmpty() ? Kind.RESTORE : Kind.REVERT;
    RollbackAction action =
        RollbackAction.newBuilder().setKey(key.key()).setKind(kind).setResult(result).build();
    return Optional.of(new Plan(action, target, modRevision(base), lease));
  }

  /// Must be called after a transaction is rejected, because the cached permissions may be stale.
  void clearCache() {
    leasePermissions.clear();
  }

  private static long modRevision(Optional<StoredVersion> version) {
    return version.map(StoredVersion::modRevision).orElse(0L);
  }

  private static long lease(Optional<StoredVersion> version) {
    return version.map(StoredVersion::lease).orElse(0L);
  }

  /// The guard is a read, so a write needs both permissions.
  private boolean mayWrite(ByteString key, ReadTxn txn) {
    KeyRange range = KeyRange.single(key);
    List<KeyAccess> accesses =
        List.of(
            new KeyAccess.InRange(AccessType.READ, range),
            new KeyAccess.InRange(AccessType.WRITE, range));
    return access.authorize(txn, new RequiredAccess.Keys(accesses)).isEmpty();
  }

  private boolean mayAttachTo(long lease, ReadTxn txn) {
    if (leasePermissions.size() == MAX_CACHED_LEASES) {
      clearCache();
    }
    RequiredAccess required =
        new RequiredAccess.Leases(AccessType.WRITE, List.of(new LeaseId(lease)));
    return leasePermissions.computeIfAbsent(lease, id -> access.authorize(txn, required).isEmpty());
  }
}
