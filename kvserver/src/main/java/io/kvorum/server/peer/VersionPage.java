package io.kvorum.server.peer;

import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.proto.storage.ClusterVersion;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.config.MemberConfig;
import java.util.Optional;

/// The page `/version`, for clients and for peers (spec/operations.md §2.1).
public final class VersionPage {
  private VersionPage() {}

  /// The page for clients, which has etcd's fields and no others.
  public static String of(MemberConfig config, ClusterState cluster) {
    Optional<String> version = cluster.version().map(ClusterVersion::getClusterVersion);
    return "{\"etcdserver\":\"%s\",\"etcdcluster\":\"%s\",\"storage\":\"%s\"}"
        .formatted(
            config.reportedVersion(), version.orElse("not_decided"), version.orElse("unknown"));
  }

  /// The page for peers. It also has the feature level that the cluster has reached, which a member
  /// must know before it joins.
  static String forPeers(MemberConfig config, ClusterState cluster) {
    int level = cluster.version().map(ClusterVersion::getFeatureLevel).orElse(FeatureLevel.FIRST);
    String page = of(config, cluster);
    return page.substring(0, page.length() - 1) + ",\"featureLevel\":" + level + "}";
  }
}
