package io.kvorum.server;

import static io.kvorum.server.ConfigException.check;
import static java.util.Objects.requireNonNull;

import io.kvorum.client.core.Endpoint;

/// Options for tracing client calls with OpenTelemetry (`--distributed-tracing-*`).
///
/// @param address the `host:port` of a collector that accepts OTLP over plaintext gRPC
/// @param serviceName the `service.name` resource attribute
/// @param instanceId the `service.instance.id` resource attribute; may be empty
/// @param samplesPerMillion the number of calls sampled per million. A call that carries a trace
///   context follows the client's sampling decision instead
public record TracingOptions(
    String address, String serviceName, String instanceId, int samplesPerMillion) {
  private static final int MILLION = 1_000_000;

  /// @throws ConfigException if the address is malformed or the sampling rate is out of range
  public TracingOptions {
    requireNonNull(serviceName);
    requireNonNull(instanceId);
    check(
        samplesPerMillion >= 0 && samplesPerMillion <= MILLION,
        "distributed tracing configurition is not valid: (tracing sampling rate must be %s)",
        samplesPerMillion < 0 ? "positive" : "less than " + MILLION);
    check(
        !address.contains("/") && Endpoint.isValid("http://" + address),
        "--distributed-tracing-address: expected host:port, got %s",
        address);
  }

  /// Exports to `localhost:4317` with the service name `etcd`, and samples a call only if the
  /// client sampled it.
  public static TracingOptions defaults() {
    return new TracingOptions("localhost:4317", "etcd", "", 0);
  }

  /// Returns a copy that exports to the collector at `host:port`.
  public TracingOptions withAddress(String address) {
    return new TracingOptions(address, serviceName, instanceId, samplesPerMillion);
  }

  /// Returns a copy with the given service name.
  public TracingOptions withServiceName(String serviceName) {
    return new TracingOptions(address, serviceName, instanceId, samplesPerMillion);
  }

  /// Returns a copy with the given instance ID.
  public TracingOptions withInstanceId(String instanceId) {
    return new TracingOptions(address, serviceName, instanceId, samplesPerMillion);
  }

  /// Returns a copy with the given sampling rate, from 0 to 1,000,000.
  public TracingOptions withSamplesPerMillion(int samplesPerMillion) {
    return new TracingOptions(address, serviceName, instanceId, samplesPerMillion);
  }
}
