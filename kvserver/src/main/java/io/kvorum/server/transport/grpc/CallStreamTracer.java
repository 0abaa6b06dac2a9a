package io.kvorum.server.transport.grpc;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.kvorum.server.response.ResponseStream;

/// Puts a call's [GrpcStream] into its context. grpc-java derives that context from the server's,
/// and lets tracers change it while [Http2FrameRouter] is still passing it the call's headers.
final class CallStreamTracer extends ServerStreamTracer.Factory {
  private static final ServerStreamTracer TRACER =
      new ServerStreamTracer() {
        @Override
        public Context filterContext(Context context) {
          return ResponseStream.current().addTo(context);
        }
      };

  @Override
  public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
    return TRACER;
  }
}
