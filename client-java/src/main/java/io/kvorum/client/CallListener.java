package io.kvorum.client;

import java.time.Duration;
import java.util.Optional;
import java.util.function.BiConsumer;

/// Observes a client's calls, for metrics. It runs on the client's I/O threads, so it must be fast
/// and must not block.
@FunctionalInterface
public interface CallListener {
  /// Called when a call has ended, after any retries. An operation such as `update` makes several
  /// calls. Watches, keep-alives, and health checks are not reported.
  ///
  /// @param method the gRPC method, such as `etcdserverpb.KV/Put`
  /// @param failure the reason why the call failed, or empty if it succeeded. It is `INTERRUPTED`
  ///   for any call that its caller has abandoned
  void onCall(String method, Duration latency, Optional<ClientException.Reason> failure);

  /// Called on the thread that starts a call, for tracing. Returns the listener whose [#onCall] is
  /// told of the end of that call, which by default is this one.
  ///
  /// @param metadata adds a header to the call, such as `traceparent`, until this method returns
  default CallListener onStart(String method, BiConsumer<String, String> metadata) {
    return this;
  }
}
