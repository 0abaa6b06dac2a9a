package io.kvorum.server.service.maintenance;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.DowngradeInfo;
import io.kvorum.proto.etcd.StatusResponse;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.proto.storage.ClusterVersion;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.replica.state.ServingState;
import io.kvorum.server.pipeline.ResponseHeaders;
import io.kvorum.server.pipeline.ServiceContext;
import java.util.Optional;
import java.util.function.Supplier;

/// Builds status responses from local state only, so it works without a leader (etcd API:
/// Maintenance.Status, spec/api.md §3.6). Thread-safe.
final class StatusReporter {
  private final MvccStore store;
  private final StorageQuota quota;
  private final Supplier<RaftStatus> raft;
  private final ServingState servingState;
  private final Supplier<ClusterState> cluster;
  private final String version;

  /// @param version the etcd version that this member reports, as `major.minor.patch`
  StatusReporter(ServiceContext context, String version) {
    this.store = context.store();
    this.quota = context.quota();
    this.raft = context.raftStatus();
    this.servingState = context.servingState();
    this.cluster = context.clusterState();
    this.version = version;
  }

  /// Returns the cluster version, or empty if it has not been decided yet.
  Optional<ApiVersion> clusterVersion() {
    return cluster
        .get()
        .version()
        .map(ClusterVersion::getClusterVersion)
        .flatMap(ApiVersion::parse);
  }

  StatusResponse currentStatus(ResponseHeaders headers) {
    RaftStatus status = raft.get();
    long sizeBytes = store.sizeBytes();
    StatusResponse.Builder response =
        StatusResponse.newBuilder()
            .setHeader(headers.at(store.currentRevision()))
            .setVersion(version)
            .setDbSize(sizeBytes)
            .setDbSizeInUse(sizeBytes)
            .setDbSizeQuota(quota.quotaBytes())
            .setLeader(status.leader().map(MemberId::value).orElse(0L))
            .setRaftIndex(status.commitIndex())
            .setRaftTerm(status.term())
            .setRaftAppliedIndex(store.appliedIndex())
            .setIsLearner(servingState.isLearner())
            .setStorageVersion(clusterVersion().map(ApiVersion::toString).orElse(""))
            .setDowngradeInfo(DowngradeInfo.getDefaultInstance());
    if (status.leader().isEmpty()) {
      response.addErrors("etcdserver: no leader");
    }
    for (AlarmMember alarm : cluster.get().alarms().all()) {
      response.addErrors(
          "memberID:%s alarm:%s"
              .formatted(Long.toUnsignedString(alarm.getMemberID()), alarm.getAlarm()));
    }
    return response.build();
  }
}
