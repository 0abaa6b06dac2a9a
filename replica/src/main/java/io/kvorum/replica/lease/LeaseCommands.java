package io.kvorum.replica.lease;

import io.kvorum.lease.GrantedLease;
import io.kvorum.lease.LeaseGeneration;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.LeaseRegistry;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.LeaseRevokeResponse;
import io.kvorum.replica.command.ApplyContext;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proto.command.Checkpoint;
import io.kvorum.replica.proto.command.ExpiredLease;
import io.kvorum.replica.proto.command.LeaseCheckpoints;
import io.kvorum.replica.proto.command.LeaseExpiry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/// Executes the commands that grant, revoke and checkpoint leases (spec/api.md §3.4).
///
/// It keeps three things in sync: the in-memory leases, their records in the store and, on the
/// leader, their deadlines ([LeaderLeases]).
///
/// The leader proposes expirations and checkpoints based on its local clock. Such a command takes
/// effect only if its entry has the term in which it was proposed, so a stale leader cannot affect
/// a lease that clients have renewed with its successor (raft-B6).
///
/// Confined to the `apply` thread.
public final class LeaseCommands {
  private static final long MIN_TTL_SECONDS = 1;

  private final LeaseRegistry leaseRegistry = new LeaseRegistry();
  private final MvccStore store;
  private Optional<LeaderLeases> leader = Optional.empty();
  private boolean isSuspended;

  /// Loads the leases from the store.
  public LeaseCommands(MvccStore store) {
    this.store = store;
    for (LeaseRecord record : store.leases()) {
      leaseRegistry.grant(toLease(record));
    }
  }

  /// Returns all leases as of the last command.
  public LeaseRegistry registry() {
    return leaseRegistry;
  }

  /// Returns the number of keys that the lease had after the last batch, up to `limit`.
  int countKeys(LeaseId id, int limit) {
    return store.countAttachedKeys(id.value(), limit);
  }

  /// Returns the leader's lease state, or empty if this member is not the leader.
  Optional<LeaderLeases> leader() {
    return leader;
  }

  /// Called when this member becomes the leader.
  void promote(LeaderLeases leaderLeases) {
    leader = Optional.of(leaderLeases);
  }

  /// Called when this member loses leadership.
  void demote() {
    leader = Optional.empty();
  }

  /// Sets whether the leader goes without deadlines, as on a standby. When the suspension ends, all
  /// leases have their full TTL.
  public void setSuspended(boolean suspended) {
    isSuspended = suspended;
  }

  boolean isSuspended() {
    return isSuspended;
  }

  /// Creates a lease that another cluster has granted, or changes its TTL. Requires a suspension.
  public void adopt(long leaseId, long ttlSeconds, ApplyContext applyContext) {
    LeaseId id = new LeaseId(leaseId);
    GrantedLease lease =
        GrantedLease.create(
            id,
            Math.clamp(ttlSeconds, MIN_TTL_SECONDS, GrantedLease.MAX_TTL_SECONDS),
            new LeaseGeneration(applyContext.entry().index()));
    leaseRegistry.revoke(id);
    leaseRegistry.grant(lease);
    store(lease, applyContext);
  }

  /// Removes a lease that another cluster has revoked, unless its keys have yet to be deleted.
  public void release(long leaseId, ApplyContext applyContext) {
    if (!applyContext.batch().hasAttachedKeys(leaseId, 1)) {
      removeLease(new LeaseId(leaseId), applyContext);
    }
  }

  public ApplyResult grant(LeaseGrantRequest request, ApplyContext applyContext) {
    LeaseId id = new LeaseId(request.getID());
    if (request.getTTL() > GrantedLease.MAX_TTL_SECONDS) {
      return rejected(new Rejection.LeaseTtlTooLarge(request.getTTL()));
    }
    if (request.getID() == 0) {
      return rejected(new Rejection.LeaseNotFound(id));
    }
    if (leaseRegistry.contains(id)) {
      return rejected(new Rejection.LeaseExists(id));
    }
    long ttlSeconds = Math.max(request.getTTL(), MIN_TTL_SECONDS);
    LeaseGeneration generation = new LeaseGeneration(applyContext.entry().index());
    GrantedLease lease = GrantedLease.create(id, ttlSeconds, generation);
    leaseRegistry.grant(lease);
    store(lease, applyContext);
    leader.ifPresent(leaderLeases ->
        leaderLeases.deadlines().onGranted(lease, applyContext.clock().getAsLong()));
    return new ApplyResult.Applied(
        LeaseGrantResponse.newBuilder().setID(id.value()).setTTL(ttlSeconds).build(),
        applyContext.batch().currentRevision());
  }

  public ApplyResult revoke(LeaseRevokeRequest request, ApplyContext applyContext) {
    LeaseId id = new LeaseId(request.getID());
    if (!leaseRegistry.contains(id)) {
      return rejected(new Rejection.LeaseNotFound(id));
    }
    int keys = deleteKeys(id, applyContext);
    removeLease(id, applyContext);
    return new ApplyResult.Applied(
        LeaseRevokeResponse.getDefaultInstance(),
        applyContext.batch().currentRevision(),
        List.of(),
        List.of(keys));
  }

  /// Revokes expired leases, using a separate revision for each lease that has keys. A lease that
  /// has since been revoked and granted again has a different generation and is skipped.
  public ApplyResult expire(LeaseExpiry expiry, ApplyContext applyContext) {
    List<Integer> revocations = new ArrayList<>();
    if (expiry.getTerm() == applyContext.entry().term()) {
      Set<LeaseId> revoked = new TreeSet<>();
      for (ExpiredLease expired : expiry.getLeasesList()) {
        LeaseId id = new LeaseId(expired.getId());
        LeaseGeneration generation = new LeaseGeneration(expired.getGeneration());
        if (leaseRegistry
                .find(id)
                .filter(lease -> lease.generation().equals(generation))
                .isPresent()
            && revoked.add(id)) {
          revocations.add(deleteKeys(id, applyContext));
        }
      }
      revoked.forEach(id -> removeLease(id, applyContext));
    }
    return new ApplyResult.Applied(
        LeaseExpiry.getDefaultInstance(),
        applyContext.batch().currentRevision(),
        List.of(),
        revocations);
  }

  public ApplyResult checkpoint(LeaseCheckpoints checkpoints, ApplyContext applyContext) {
    if (checkpoints.getTerm() == applyContext.entry().term()) {
      for (Checkpoint checkpoint : checkpoints.getCheckpointsList()) {
        apply(checkpoint, applyContext);
      }
    }
    return new ApplyResult.Applied(
        LeaseCheckpoints.getDefaultInstance(), applyContext.batch().currentRevision());
  }

  private void apply(Checkpoint checkpoint, ApplyContext applyContext) {
    LeaseId id = new LeaseId(checkpoint.getId());
    LeaseGeneration generation = new LeaseGeneration(checkpoint.getGeneration());
    boolean isClear = checkpoint.getRemainingMillis() == 0;
    Optional<GrantedLease> updated =
        isClear
            ? leaseRegistry.clearRemainingTtl(id, generation)
            : leaseRegistry.setRemainingTtl(id, generation, checkpoint.getRemainingMillis());
    updated.ifPresent(lease -> {
      store(lease, applyContext);
      leader.ifPresent(leaderLeases -> leaderLeases.deadlines().onCheckpointChanged(lease));
    });
    if (isClear) {
      leaseRegistry
          .find(id)
          .filter(lease -> lease.generation().equals(generation))
          .ifPresent(
              lease -> leader.ifPresent(leaderLeases -> leaderLeases.onCheckpointCleared(lease)));
    }
  }

  /// Deletes the attached keys in ascending order, in a single revision, and returns their number.
  ///
  /// The thread serves keep-alives between the steps of a large deletion, so a command deletes all
  /// keys before it removes any lease. Otherwise a client could see a lease as revoked while its
  /// keys still exist.
  private static int deleteKeys(LeaseId id, ApplyContext applyContext) {
    applyContext.batch().yieldNow();
    WriteTxn txn = applyContext.beginWrite();
    int keys = txn.deleteAttachedKeys(id.value());
    txn.end();
    return keys;
  }

  private void removeLease(LeaseId id, ApplyContext applyContext) {
    leaseRegistry.revoke(id);
    applyContext.batch().removeLease(id.value());
    leader.ifPresent(leaderLeases -> leaderLeases.onRevoked(id));
  }

  private static void store(GrantedLease lease, ApplyContext applyContext) {
    applyContext
        .batch()
        .putLease(
            new LeaseRecord(
                lease.id().value(),
                lease.ttlSeconds(),
                lease.hasCheckpoint() ? lease.remainingMillis() : 0,
                lease.generation().grantIndex()));
  }

  private static GrantedLease toLease(LeaseRecord record) {
    LeaseId id = new LeaseId(record.id());
    LeaseGeneration generation = new LeaseGeneration(record.generation());
    return record.remainingMillis() == 0
        ? GrantedLease.create(id, record.ttlSeconds(), generation)
        : new GrantedLease(id, record.ttlSeconds(), generation, record.remainingMillis());
  }

  private static ApplyResult rejected(Rejection rejection) {
    return new ApplyResult.Rejected(rejection);
  }
}
