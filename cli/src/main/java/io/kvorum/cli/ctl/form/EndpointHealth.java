package io.kvorum.cli.ctl.form;

/// Whether the member at an endpoint serves requests.
///
/// @param took how long the answer took
/// @param problem empty if the member is healthy
public record EndpointHealth(String endpoint, String took, String problem) {
  boolean isHealthy() {
    return problem.isEmpty();
  }
}
