package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.admin.inspect.Selection.Interval;
import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.StoredVersion;
import io.kvorum.mvcc.VersionChain;
import io.kvorum.proto.admin.RollbackAction;
import io.kvorum.proto.admin.RollbackAction.Kind;
import io.kvorum.proto.admin.RollbackAction.Result;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.auth.RequiredAccess.AccessType;
import io.kvorum.replica.auth.RequiredAccess.KeyAccess;
import io.kvorum.server.pipeline.AccessControl;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Decides what a rollback does to each key (spec/admin.md §4.4).
///
/// A rollback undoes the changes between two revisions: the *target*, to which it returns, and the
/// *base*, at which the caller looked at the store. It must not overwrite a change after the base,
/// because the caller has not seen it. For example, with target 10 and base 20:
///
/// ```
/// key   at 10    at 20    after 20   result
/// a     1        2        -          APPLIED: put 1
/// b     absent   2        -          APPLIED: delete
/// c     1        2        put 3      CONFLICT, or SKIPPED_CHANGED with skip_changed
/// d     1        2        put 1      nothing to undo
/// e     1        1        put 3      nothing to undo
/// ```
///
/// If the selector has an author or revisions, each key has its own target and base, just before
/// and at the end of its [selected changes][Selection#changesOf].
///
/// One denied write or missing lease would fail a whole transaction. The planner therefore predicts
/// the checks that the applier makes, so that a transaction fails only if the store changes in the
/// meantime.
final class RollbackPlanner {
  private static final int MAX_CACHED_LEASES = 256;

  private final AccessControl access;
  private final RollbackRequest request;
  private final Selection selection;
  private final Interval interval;

  /// Caches, by lease ID, whether the caller may attach keys to a lease. Finding out reads all of
  /// the lease's keys.
  private final Map<Long, Boolean> leasePermissions = new HashMap<>();

  /// What to do to one key. Valid only during the step that planned it.
  ///
  /// @param changes the revisions that it undoes
  /// @param target the version to put, or empty to delete the key
  /// @param guardRevision the mod revision that the key must still have; 0 if it must be absent
  /// @param lease the lease to attach the key to; 0 if it had none, or if that lease has ended
  record Plan(
      RollbackAction action,
      Interval changes,
      Optional<StoredVersion> target,
      long guardRevision,
      long lease) {
    /// Adds the guard and the write to a transaction. This loads the value.
    void addTo(TxnRequest.Builder txn) {
      addWrite(txn, action.getKey(), guardRevision, target.map(this::toPut));
    }

    private PutRequest.Builder toPut(StoredVersion version) {
      return PutRequest.newBuilder().setValue(version.load().value()).setLease(lease);
    }
  }

  /// Adds a guard on the key's mod revision, and a put of the key or else its delete.
  static void addWrite(
      TxnRequest.Builder txn,
      ByteString key,
      long guardRevision,
      Optional<PutRequest.Builder> put) {
    txn.addCompareBuilder()
        .setKey(key)
        .setTarget(Compare.CompareTarget.MOD)
        .setResult(Compare.CompareResult.EQUAL)
        .setModRevision(guardRevision);
    if (put.isPresent()) {
      txn.addSuccessBuilder().setRequestPut(put.get().setKey(key));
    } else {
      txn.addSuccessBuilder().setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key));
    }
  }

  /// @param interval the revisions to undo
  RollbackPlanner(
      AccessControl access, RollbackRequest request, Selection selection, Interval interval) {
    this.access = access;
    this.request = request;
    this.selection = selection;
    this.interval = interval;
  }

  long targetRevision() {
    return interval.after();
  }

  /// Returns the plan for a key, or empty if there is nothing to undo.
  Optional<Plan> plan(VersionChain key, ReadTxn txn) {
    return selection.changesOf(key, interval).flatMap(changes -> plan(key, changes, txn));
  }

  /// Returns the plan for undoing the given revisions of a key, or empty if there is nothing to
  /// undo. [RollbackScan] calls this to plan a queued key again, against a later state.
  Optional<Plan> plan(VersionChain key, Interval changes, ReadTxn txn) {
    Optional<StoredVersion> target = key.at(changes.after());
    Optional<StoredVersion> base = key.at(changes.last());
    boolean hasChanged = modRevision(key.lastChange()) > changes.last();
    if (ChangedKeys.isSame(target, base)
        || (hasChanged && ChangedKeys.isSame(target, key.current()))) {
      return Optional.empty();
    }

    long lease = lease(target) != 0 && txn.hasLease(lease(target)) ? lease(target) : 0;
    Result result;
    if (skipsLeased(request, target.map(QueueKey::of), base.map(QueueKey::of))) {
      result = Result.SKIPPED_LEASED;
    } else if (!mayWrite(key.key(), txn) || (lease != 0 && !mayAttachTo(lease, txn))) {
      result = Result.SKIPPED_DENIED;
    } else if (!hasChanged) {
      result = Result.APPLIED;
    } else {
      // A change that is not selected, but precedes the rollback's base, is no surprise to the
      // caller, and so is not a conflict.
      boolean isOverwrittenInInterval =
          modRevision(key.lastChangeAt(interval.last())) > changes.last();
      result =
          isOverwrittenInInterval || request.getSkipChanged()
              ? Result.SKIPPED_CHANGED
              : Result.CONFLICT;
    }
    RollbackAction.Builder action =
        RollbackAction.newBuilder().setKey(key.key()).setKind(kind(target, base)).setResult(result);
    key.lastChange().map(RevisionResolver::info).ifPresent(action::setLastChange);
    return Optional.of(new Plan(action.build(), changes, target, modRevision(base), lease));
  }

  /// Returns whether to skip a key because of a lease. By default, that is any key that has a lease
  /// at the target or the base. With `include_leased`, it is only a key that was a lock's contender
  /// at the target: its former owner would not know that it is back, and so would never release the
  /// lock.
  ///
  /// The same goes for a durable permit, which has no lease. It is skipped only by default, because
  /// ordinary data can look like one, and must remain recoverable.
  static boolean skipsLeased(
      RollbackRequest request, Optional<QueueKey> target, Optional<QueueKey> base) {
    return request.getIncludeLeased()
        ? target.filter(it -> QueueKey.isNamedAfter(it.key(), it.kv().lease())).isPresent()
        : target
            .filter(RollbackPlanner::hasOwner)
            .or(() -> base.filter(RollbackPlanner::hasOwner))
            .isPresent();
  }

  private static boolean hasOwner(QueueKey key) {
    return key.kv().lease() != 0 || key.isDurablePermit();
  }

  static Kind kind(Optional<?> target, Optional<?> base) {
    return target.isEmpty() ? Kind.DELETE : base.isEmpty() ? Kind.RESTORE : Kind.REVERT;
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

  /// Returns whether the caller may both write and read a key, since the write's guard reads it.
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
