package io.kvorum.client.core;

import java.time.Duration;
import java.util.Optional;
import java.util.function.BiConsumer;

/// Observes the calls of a client, except for its streams of watches and keep-alives. It runs on
/// the I/O threads, so it must not block.
@FunctionalInterface
public interface CallObserver {
  /// Called once for each call, after any retries and before its future completes.
  ///
  /// @param method the full name of the gRPC method
  /// @param failure empty if the call succeeded; has the code `CANCELLED` if it was abandoned
  void onCall(String method, Duration latency, Optional<RpcException> failure);

  /// Called on the thread that starts a call. Returns the observer for the end of that call.
  ///
  /// @param metadata adds a header to each attempt of the call
  default CallObserver onStart(String method, BiConsumer<String, String> metadata) {
    return this;
  }
}
