package io.kvorum.server.service.maintenance;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/// Determines whether the client of a backup can be sent messages without bytes.
///
/// Every message from etcd has bytes, and clients rely on that. JSON omits an empty field, so a
/// script behind the gateway or `grpcurl` would append the Base64 decoding of `null` to its file. A
/// heartbeat therefore goes only to a client that is known to skip it: etcd's Go client, which
/// sends this header with every call, and Kvorum's, which sends it with this one.
final class HeartbeatSupport implements ServerInterceptor {
  private static final Metadata.Key<String> CLIENT_API_VERSION =
      Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);
  private static final Context.Key<Boolean> IS_PRESENT =
      Context.keyWithDefault("kvorum-heartbeats", false);

  /// Returns whether the client of the current call skips heartbeats.
  static boolean isPresent() {
    return IS_PRESENT.get();
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    return headers.containsKey(CLIENT_API_VERSION)
        ? Contexts.interceptCall(Context.current().withValue(IS_PRESENT, true), call, headers, next)
        : next.startCall(call, headers);
  }
}
