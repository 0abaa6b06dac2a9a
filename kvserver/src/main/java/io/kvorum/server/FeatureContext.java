package io.kvorum.server;

import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.proto.admin.PurgeResponse;
import io.kvorum.replica.data.MemberStorage;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.feature.FeatureSupervisor;
import io.kvorum.server.feature.MemberContext;
import io.kvorum.server.health.ClusterMonitor;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.Findings;
import io.kvorum.server.health.metrics.Meters;
import io.kvorum.server.pipeline.ServiceContext;
import java.util.List;

/// The view of a [LocalMember] that its features get.
record FeatureContext(
    KvorumServer server,
    MemberBackend member,
    ClientApi api,
    MemberFeatures features,
    FeatureSupervisor supervisor)
    implements MemberContext {
  @Override
  public MemberConfig config() {
    return server.config;
  }

  @Override
  public MemberStorage storage() {
    return member.replica().storage();
  }

  @Override
  public ServiceContext pipeline() {
    return api.context;
  }

  @Override
  public Clients clients() {
    return new Clients(server.clients.port().ledger(), api.watch, api.auth);
  }

  @Override
  public ReplicatedLog log() {
    return member.replica();
  }

  @Override
  public OnlineBackupSource backups() {
    return member.backups();
  }

  @Override
  public ClusterMonitor health() {
    return member.health();
  }

  @Override
  public List<Findings> diagnose(ClusterReport cluster) {
    return features.diagnose(cluster);
  }

  @Override
  public void onPurge(long index, PurgeResponse.Builder response) {
    features.onPurge(index, response);
  }

  @Override
  public boolean lacksDiskSpace() {
    return member.lacksDiskSpace();
  }

  @Override
  public Meters meters() {
    return server.metrics.member().meters();
  }
}
