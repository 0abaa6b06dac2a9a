package io.kvorum.server.rpc;

/// Counts the calls of all services (`grpc_server_*` metrics of spec/operations.md §3). Because of
/// this interface the metrics do not depend on gRPC, and the services do not depend on the metrics.
@FunctionalInterface
public interface CallMeters {

  /// Counts nothing.
  CallMeters NONE = (type, service, method) -> MethodMeter.NONE;

  /// Returns the meter of one method. The server asks for all meters when it starts, so the metrics
  /// list every method from the beginning.
  ///
  /// @param type `unary`, `client_stream`, `server_stream` or `bidi_stream`
  /// @param service the full name, for example `etcdserverpb.KV`
  /// @param method the name, for example `Range`
  MethodMeter of(String type, String service, String method);

  /// A client has started a call.
  ///
  /// @param type `unary` or `stream`
  /// @param version the API version that the client names, or `unknown`
  default void clientRequest(String type, String version) {}

  /// Counts the calls of one method. It must not block, because event loops call it.
  interface MethodMeter {
    MethodMeter NONE =
        new MethodMeter() {
          @Override
          public void started() {}

          @Override
          public void received() {}

          @Override
          public void sent() {}

          @Override
          public void handled(String code, long nanos) {}
        };

    void started();

    /// The server has received one request message.
    void received();

    /// The handler has sent one response message.
    void sent();

    /// The call has ended.
    ///
    /// @param code the status code as Go spells it: `OK`, `Canceled`, `NotFound`, ...
    /// @param nanos the time since the call started
    void handled(String code, long nanos);
  }
}
