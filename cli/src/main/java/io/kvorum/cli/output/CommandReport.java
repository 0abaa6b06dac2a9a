package io.kvorum.cli.output;

import io.kvorum.proto.etcd.HashKVResponse;
import io.kvorum.proto.etcd.StatusResponse;
import java.util.List;

/// A result that the command assembles itself, as opposed to a single API response.
public sealed interface CommandReport {
  record EndpointHealthReport(List<EndpointHealth> endpoints) implements CommandReport {}

  record EndpointStatusReport(List<EndpointResponse<StatusResponse>> endpoints)
      implements CommandReport {}

  record EndpointHashReport(List<EndpointResponse<HashKVResponse>> endpoints)
      implements CommandReport {}

  /// A summary of a snapshot file.
  ///
  /// @param hash the CRC-32C of its contents
  /// @param version the storage version, or empty if the file was written by an older release
  record SnapshotReport(int hash, long revision, long keys, long sizeBytes, String version)
      implements CommandReport {}

  /// The result of one health check.
  ///
  /// @param error empty if the endpoint is healthy
  record EndpointHealth(String endpoint, String took, String error) {
    public boolean isHealthy() {
      return error.isEmpty();
    }
  }

  record EndpointResponse<T>(String endpoint, T response) {}
}
