package io.kvorum.server.pipeline;

import org.jspecify.annotations.Nullable;

/// Records the `grpc_server_*` metrics for all services (spec/operations.md §3). Decouples the
/// metrics implementation from gRPC and the services.
@FunctionalInterface
public interface CallRecorder {

  /// A no-op implementation.
  CallRecorder NOOP = (type, service, method) -> MethodRecorder.NOOP;

  /// Returns the recorder for one method. The server requests all of them at startup, so that every
  /// method is exported from the start.
  ///
  /// @param type `unary`, `client_stream`, `server_stream` or `bidi_stream`
  /// @param service the full service name, for example `etcdserverpb.KV`
  /// @param method the method name, for example `Range`
  MethodRecorder forMethod(String type, String service, String method);

  /// Records that a client started a call.
  ///
  /// @param type `unary` or `stream`
  /// @param version the API version reported by the client, or `unknown`
  default void recordClientRequest(String type, String version) {}

  /// Records the calls to one method. Called on event loops, so it must not block.
  interface MethodRecorder {
    MethodRecorder NOOP =
        new MethodRecorder() {
          @Override
          public void recordStarted() {}

          @Override
          public void recordMessageReceived() {}

          @Override
          public void recordMessageSent() {}

          @Override
          public void recordHandled(String code, long nanos) {}
        };

    void recordStarted();

    /// Records a received request message.
    void recordMessageReceived();

    /// Records a sent response message.
    void recordMessageSent();

    /// Records the completion of a call.
    ///
    /// @param code the Go name of the status code: `OK`, `Canceled`, `NotFound`, ...
    /// @param nanos the duration of the call
    void recordHandled(String code, long nanos);

    /// Follows [#recordHandled] if the method is unary.
    default void recordUnaryCall(String code, long nanos, CallDetails call) {}
  }

  /// What the log says about a slow call.
  interface CallDetails {
    /// Returns the client's address and port.
    String remote();

    /// Returns `null` if the request has not arrived.
    @Nullable Object request();

    /// Returns the time until the response began, or [Long#MAX_VALUE] if there was none.
    long responseNanos();

    int responseBytes();

    /// Returns the number of key-values in the response to a range.
    long responseKeyValues();
  }
}
