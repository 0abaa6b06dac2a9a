package io.kvorum.server.health.metrics;

import static io.kvorum.server.config.ObservabilitySettings.WARNING_APPLY_DURATION;
import static io.kvorum.server.config.ObservabilitySettings.WARNING_UNARY_REQUEST_DURATION;

import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.pipeline.CallRecorder.CallDetails;
import io.micrometer.core.instrument.Counter;
import java.time.Duration;
import java.util.Locale;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs slow commands and calls with etcd's messages and fields, which log analyzers read
/// (spec/operations.md). Each message has a [LogBudget], because a member on which everything is
/// slow has no time to describe it all. Thread-safe.
final class SlowRequestLog {
  private static final Logger LOG = LoggerFactory.getLogger(SlowRequestLog.class);

  private final Duration applyThreshold;
  private final long callThresholdNanos;
  private final Counter slowApplies;
  private final LogBudget applyLines;
  private final LogBudget callLines;

  SlowRequestLog(Meters meters, MemberConfig config, LongSupplier nanoClock) {
    this.applyLines = new LogBudget(nanoClock);
    this.callLines = new LogBudget(nanoClock);
    this.applyThreshold = config.get(WARNING_APPLY_DURATION);
    this.callThresholdNanos = config.get(WARNING_UNARY_REQUEST_DURATION).toNanos();
    this.slowApplies =
        meters.counter("etcd_server_slow_apply_total", "Total number of slow apply requests.");
  }

  void onCommand(LogCommand command, long nanos) {
    if (nanos > applyThreshold.toNanos() && countSlowApply()) {
      logApply(nanos, "", describe(command), "");
    }
  }

  private static String describe(LogCommand command) {
    var field = LogCommand.getDescriptor().findFieldByNumber(command.getCommandCase().getNumber());
    return "%s:<%s>"
        .formatted(
            command.getCommandCase().name().toLowerCase(Locale.ROOT),
            RequestText.of(field == null ? null : command.getField(field)));
  }

  /// As in etcd, a range counts as a slow apply too. The time to send it does not count toward
  /// that.
  ///
  /// @param method the full name, with a leading slash
  void onUnaryCall(String method, String code, long nanos, CallDetails call) {
    if (code.equals("ResourceExhausted")) {
      return; // an overload would flood the log
    }
    long readNanos = Math.min(nanos, call.responseNanos());
    if (readNanos > applyThreshold.toNanos()
        && call.request() instanceof RangeRequest range
        && countSlowApply()) {
      String response =
          "range_response_count:" + call.responseKeyValues() + " size:" + call.responseBytes();
      logApply(
          readNanos, "read-only range ", RequestText.of(range), code.equals("OK") ? response : "");
    }
    if (nanos > callThresholdNanos && callLines.tryAcquire()) {
      LOG.atWarn()
          .addKeyValue("time spent", Duration.ofNanos(nanos))
          .addKeyValue("remote", call.remote())
          .addKeyValue("response type", method)
          .addKeyValue("response size", call.responseBytes())
          .addKeyValue("request content", RequestText.of(call.request()))
          .addKeyValue("code", code)
          .log("request stats");
    }
  }

  /// Counts a slow apply, and returns whether to log it.
  private boolean countSlowApply() {
    slowApplies.increment();
    return applyLines.tryAcquire();
  }

  private void logApply(long nanos, String prefix, String request, String response) {
    LOG.atWarn()
        .addKeyValue("took", Duration.ofNanos(nanos))
        .addKeyValue("expected-duration", applyThreshold)
        .addKeyValue("prefix", prefix)
        .addKeyValue("request", request)
        .addKeyValue("response", response)
        .log("apply request took too long");
  }
}
