package io.kvorum.cli.output;

import io.kvorum.proto.etcd.HashKVResponse;
import io.kvorum.proto.etcd.StatusResponse;
import java.util.List;

/// A result that the command assembles itself, as opposed to a single API response.
public sealed interface Report {
  record HealthReport(List<EndpointHealth> endpoints) implements Report {}

  record StatusReport(List<EndpointResponse<StatusResponse>> endpoints) implements Report {}

  record HashReport(List<EndpointResponse<HashKVResponse>> endpoints) implements Report {}

  /// A summary of a snapshot file.
  ///
  /// @param hash the CRC-32C of its contents
  /// @param version the storage version, or empty if an old release wrote the file
  record SnapshotReport(int hash, long revision, long keys, long sizeBytes, String version)
      implements Report {}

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
