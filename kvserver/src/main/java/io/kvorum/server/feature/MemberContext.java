package io.kvorum.server.feature;

import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.proto.admin.PurgeResponse;
import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.replica.data.HistoryEraser;
import io.kvorum.replica.data.MemberStorage;
import io.kvorum.replica.peer.PeerBroadcaster;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.admission.MemoryLedger;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.health.ClusterMonitor;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.Findings;
import io.kvorum.server.health.metrics.Meters;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.service.auth.AuthService;
import io.kvorum.server.service.watch.WatchService;
import java.util.List;

/// Everything that a feature can reach of a member. Thread-safe.
public interface MemberContext {
  /// The components that know the clients' connections, watches, and passwords.
  record Clients(MemoryLedger ledger, WatchService watches, AuthService auth) {}

  /// The member's place in the cluster, below authorization and admission control.
  interface ReplicatedLog {
    ProposalTracker proposals();

    LinearizableReads reads();

    /// Returns the channel for requests to all members, which bypass the log.
    PeerBroadcaster broadcaster();

    /// Returns the alarms, members and version of the cluster, as of the last applied batch.
    ClusterState clusterState();

    TermHistory history();

    HistoryEraser eraser();

    boolean isLeader();

    boolean hasLeader();
  }

  MemberConfig config();

  /// Returns the member's identity and files. A feature never writes to the store directly.
  MemberStorage storage();

  /// Returns what a service uses to read and write on behalf of a client.
  ServiceContext pipeline();

  Clients clients();

  /// Returns what background work uses to read and write on the member's own behalf.
  ReplicatedLog log();

  OnlineBackupSource backups();

  /// Returns the source of all members' health reports.
  ClusterMonitor health();

  /// Runs the checks of all features.
  List<Findings> diagnose(ClusterReport cluster);

  /// Calls [MemberExtension#onPurge] of all features. Blocks.
  void onPurge(long index, PurgeResponse.Builder response);

  /// Returns whether too few voters have disk space for the store to grow.
  boolean lacksDiskSpace();

  /// Returns a registry whose metrics are removed when the member stops.
  Meters meters();

  /// Returns what runs the feature's background work. A feature creates no threads of its own.
  FeatureSupervisor supervisor();
}
