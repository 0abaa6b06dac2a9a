package io.kvorum.server;

import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.replica.lease.ForwardingLessor;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.membership.ReconfigurationValidator;
import io.kvorum.server.health.ClusterMonitor;
import io.kvorum.server.member.MemberThreads;

/// The part of a [LocalMember] on which its [ClientApi] and its features are built.
///
/// The member assembles those two, so they depend on this interface rather than on the member. It
/// has no way to start, stop, or fail the member. Each component exists before the member hands out
/// its backend, and stays the same until the member is closed. Thread-safe.
interface MemberBackend {
  /// Returns the replicated state, through which all reads and writes go.
  Replica replica();

  /// Returns the source of watch events.
  WatchHub watches();

  /// Returns what renews leases and reports their remaining time, by way of the leader.
  ForwardingLessor lessor();

  /// Returns what decides whether a membership change would endanger the quorum.
  ReconfigurationValidator reconfigurations();

  /// Returns the source of backups in etcd's snapshot format.
  OnlineBackupSource backups();

  /// Returns the limit on the size of the store, against which writes reserve their bytes.
  StorageQuota quota();

  /// Returns whether too few voters have disk space for the store to grow.
  boolean lacksDiskSpace();

  /// Returns the source of all members' health reports.
  ClusterMonitor health();

  /// Returns the scheduler and the pools, which stop when the member does.
  MemberThreads threads();
}
