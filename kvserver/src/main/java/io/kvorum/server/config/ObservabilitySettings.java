package io.kvorum.server.config;

import static io.kvorum.server.config.Comparison.BY_VALUE;
import static io.kvorum.server.config.Comparison.NOT_COMPARED;
import static io.kvorum.server.config.SettingType.BOOL;
import static io.kvorum.server.config.SettingType.DURATION;
import static io.kvorum.server.config.SettingType.INT;
import static io.kvorum.server.config.SettingType.LISTEN_URLS;
import static io.kvorum.server.config.SettingType.TEXT;

import io.kvorum.replica.membership.ListenUrl;
import java.time.Duration;
import java.util.List;

/// etcd's settings for metrics, logging and tracing.
public final class ObservabilitySettings {
  static final SettingRows ROWS = new SettingRows(Section.OBSERVABILITY);

  public static final Setting<String> METRICS =
      ROWS.add(
          "metrics",
          TEXT.check(level -> level.matches("basic|extensive|"), "must be basic or extensive"),
          "basic",
          NOT_COMPARED,
          "Metrics detail: `basic`, or `extensive` to add gRPC latency histograms.");
  public static final Setting<List<ListenUrl>> LISTEN_METRICS_URLS =
      ROWS.add(
          "listen-metrics-urls",
          LISTEN_URLS,
          "",
          NOT_COMPARED,
          "Additional URLs to listen on for the metrics and health endpoints.");
  public static final Setting<Duration> WARNING_UNARY_REQUEST_DURATION =
      ROWS.add(
          "warning-unary-request-duration",
          DURATION.nonNegative(),
          "300ms",
          NOT_COMPARED,
          "Slower calls are logged as `request stats`, unless the status is `ResourceExhausted`.");
  public static final Setting<Duration> WARNING_APPLY_DURATION =
      ROWS.add(
          "warning-apply-duration",
          DURATION.nonNegative(),
          "100ms",
          NOT_COMPARED,
          "Threshold above which a command or a range is logged as `apply request took too long`.");
  // Tracing is compared because spans contain keys, and are exported without TLS.
  public static final Setting<Boolean> ENABLE_DISTRIBUTED_TRACING =
      ROWS.add(
          "enable-distributed-tracing",
          BOOL,
          "false",
          BY_VALUE,
          "Export traces to an OpenTelemetry collector.");
  public static final Setting<String> DISTRIBUTED_TRACING_ADDRESS =
      ROWS.add(
          "distributed-tracing-address",
          TEXT,
          "localhost:4317",
          NOT_COMPARED,
          "Collector address (OTLP over plaintext gRPC).");
  public static final Setting<String> DISTRIBUTED_TRACING_SERVICE_NAME =
      ROWS.add(
          "distributed-tracing-service-name",
          TEXT,
          "etcd",
          NOT_COMPARED,
          "Service name that identifies the cluster in traces.");
  public static final Setting<String> DISTRIBUTED_TRACING_INSTANCE_ID =
      ROWS.add(
          "distributed-tracing-instance-id",
          TEXT,
          "",
          NOT_COMPARED,
          "Instance ID that identifies this member in traces.");
  public static final Setting<Long> DISTRIBUTED_TRACING_SAMPLING_RATE =
      ROWS.add(
          "distributed-tracing-sampling-rate",
          INT,
          "0",
          NOT_COMPARED,
          "Number of calls to sample per million. A client's sampling decision takes precedence.");

  private ObservabilitySettings() {}
}
