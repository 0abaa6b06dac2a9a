package io.kvorum.replica.membership;

import io.kvorum.replica.proto.storage.ClusterVersion;
import io.kvorum.replica.state.ClusterState;
import java.util.Optional;

/// Renders the `/version` endpoint for clients and peers (spec/operations.md §2.1).
public final class VersionJson {
  private VersionJson() {}

  /// Returns the body for clients, which contains exactly etcd's fields.
  public static String forClients(String serverVersion, ClusterState cluster) {
    Optional<String> version = cluster.version().map(ClusterVersion::getClusterVersion);
    return "{\"etcdserver\":\"%s\",\"etcdcluster\":\"%s\",\"storage\":\"%s\"}"
        .formatted(serverVersion, version.orElse("not_decided"), version.orElse("unknown"));
  }

  /// Returns the body for peers. It adds the cluster's feature level, which a member must check
  /// before joining.
  public static String forPeers(String serverVersion, ClusterState cluster) {
    int level = cluster.featureLevel();
    String json = forClients(serverVersion, cluster);
    return json.substring(0, json.length() - 1) + ",\"featureLevel\":" + level + "}";
  }
}
