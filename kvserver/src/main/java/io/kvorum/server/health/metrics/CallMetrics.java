package io.kvorum.server.health.metrics;

import static io.kvorum.server.config.ObservabilitySettings.METRICS;

import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.health.HealthRecorder;
import io.kvorum.server.pipeline.CallRecorder;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/// Counts gRPC calls by method, records the same latencies as etcd, and reports them to the
/// [SlowRequestLog]. Thread-safe.
final class CallMetrics implements CallRecorder {
  private static final String[] CODES = {
    "OK",
    "Canceled",
    "Unknown",
    "InvalidArgument",
    "DeadlineExceeded",
    "NotFound",
    "AlreadyExists",
    "PermissionDenied",
    "ResourceExhausted",
    "FailedPrecondition",
    "Aborted",
    "OutOfRange",
    "Unimplemented",
    "Internal",
    "Unavailable",
    "DataLoss",
    "Unauthenticated"
  };

  /// Further versions share one label, because clients could otherwise create any number.
  private static final int MAX_CLIENT_VERSIONS = 32;

  private record ClientKey(String type, String version) {}

  private final Meters meters;
  private final boolean isExtensive;
  private final SlowRequestLog slowRequests;
  private final HealthRecorder health;
  private final Timer succeededRanges;
  private final Timer failedRanges;

  @SuppressWarnings("HashCollisions") // bounded by MAX_CLIENT_VERSIONS
  private final Map<ClientKey, Counter> clientCounters = new ConcurrentHashMap<>();

  private final Map<String, LatencyRecorders> recordersByMethod = new TreeMap<>();

  /// Records the latency of one method, by outcome.
  private record LatencyRecorders(LongConsumer succeeded, LongConsumer failed) {}

  CallMetrics(
      Meters meters, MemberConfig config, HealthRecorder health, SlowRequestLog slowRequests) {
    this.meters = meters;
    this.isExtensive = config.get(METRICS).equals("extensive");
    this.slowRequests = slowRequests;
    this.health = health;
    this.succeededRanges = rangeLatency("true");
    this.failedRanges = rangeLatency("false");
    recordersByMethod.put(
        "etcdserverpb.Maintenance/Snapshot",
        new LatencyRecorders(nanos -> health.recordDownload(), CallMetrics::ignore));
    recordersByMethod.put(
        "etcdserverpb.KV/Range",
        new LatencyRecorders(recorderFor(succeededRanges), recorderFor(failedRanges)));
    recordersByMethod.put(
        "etcdserverpb.Maintenance/Hash",
        new LatencyRecorders(hashLatency("etcd_mvcc_hash_duration_seconds"), CallMetrics::ignore));
    recordersByMethod.put(
        "etcdserverpb.Maintenance/HashKV",
        new LatencyRecorders(
            hashLatency("etcd_mvcc_hash_rev_duration_seconds"), CallMetrics::ignore));
  }

  Map<Long, Long> rangeLatencies() {
    return Meters.bucketCounts(List.of(succeededRanges, failedRanges));
  }

  private Timer rangeLatency(String success) {
    return meters.histogram(
        "etcd_server_range_duration_seconds",
        "Latency of range requests in seconds.",
        Meters.exponentialBuckets(Duration.ofNanos(100_000), 20),
        "success",
        success);
  }

  private LongConsumer hashLatency(String name) {
    return recorderFor(
        meters.histogram(
            name,
            "Latency of hash requests in seconds.",
            Meters.exponentialBuckets(Duration.ofMillis(10), 15)));
  }

  private static LongConsumer recorderFor(Timer timer) {
    return nanos -> timer.record(nanos, TimeUnit.NANOSECONDS);
  }

  private static void ignore(long nanos) {}

  @Override
  public void recordClientRequest(String type, String version) {
    boolean isKnown = clientCounters.containsKey(new ClientKey(type, version));
    String label = isKnown || clientCounters.size() < MAX_CLIENT_VERSIONS ? version : "other";
    clientCounters
        .computeIfAbsent(
            new ClientKey(type, label),
            key ->
                meters.counter(
                    "etcd_server_client_requests_total",
                    "Total number of client requests by client API version.",
                    "type",
                    key.type(),
                    "client_api_version",
                    key.version()))
        .increment();
  }

  /// Registers the meters for one method, with every status code initialized to 0.
  @Override
  public MethodRecorder forMethod(String type, String service, String method) {
    String[] tags = {"grpc_type", type, "grpc_service", service, "grpc_method", method};
    Counter started = meters.counter("grpc_server_started_total", "Calls started.", tags);
    Counter received = meters.counter("grpc_server_msg_received_total", "Request messages.", tags);
    Counter sent = meters.counter("grpc_server_msg_sent_total", "Response messages.", tags);
    Map<String, Counter> handled = new TreeMap<>();
    for (String code : CODES) {
      handled.put(
          code,
          meters.counter(
              "grpc_server_handled_total",
              "Calls completed, by status code.",
              "grpc_type",
              type,
              "grpc_service",
              service,
              "grpc_method",
              method,
              "grpc_code",
              code));
    }
    LatencyRecorders recorders =
        recordersByMethod.getOrDefault(
            service + "/" + method, new LatencyRecorders(CallMetrics::ignore, CallMetrics::ignore));
    LongConsumer handlingLatency =
        isExtensive
            ? recorderFor(
                meters.histogram(
                    "grpc_server_handling_seconds",
                    "Latency of gRPC calls in seconds.",
                    Meters.defaultBuckets(),
                    tags))
            : CallMetrics::ignore;
    String path = "/" + service + "/" + method;
    boolean isKvRequest = type.equals("unary") && service.equals("etcdserverpb.KV");
    return new MethodRecorder() {
      @Override
      public void recordStarted() {
        started.increment();
      }

      @Override
      public void recordMessageReceived() {
        received.increment();
      }

      @Override
      public void recordMessageSent() {
        sent.increment();
      }

      @Override
      public void recordHandled(String code, long nanos) {
        Counter counter = handled.get(code);
        if (counter != null) {
          counter.increment();
        }
        handlingLatency.accept(nanos);
        if (isKvRequest) {
          health.recordRequest(nanos);
        }
        (code.equals("OK") ? recorders.succeeded() : recorders.failed()).accept(nanos);
      }

      @Override
      public void recordUnaryCall(String code, long nanos, CallDetails call) {
        slowRequests.onUnaryCall(path, code, nanos, call);
      }
    };
  }
}
