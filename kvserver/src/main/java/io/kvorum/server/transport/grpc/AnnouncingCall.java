package io.kvorum.server.transport.grpc;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.kvorum.server.response.ResponseStream;

/// The call below all interceptors. It keeps the placeholders of a `ResponseSender` from grpc-java.
final class AnnouncingCall<ReqT, RespT> extends SimpleForwardingServerCall<ReqT, RespT> {
  private final MethodDescriptor<ReqT, RespT> method;
  private final ResponseStream stream = ResponseStream.current();

  private AnnouncingCall(ServerCall<ReqT, RespT> call, MethodDescriptor<ReqT, RespT> method) {
    super(call);
    this.method = method;
  }

  /// Returns the method as grpc-java has to see it. It would hold back the headers of a unary call
  /// until the end, and then fail it for lack of a message. So it is told that the method is
  /// server-streaming, which is the same on the wire. Handlers and interceptors see the real type.
  static <ReqT, RespT> ServerMethodDefinition<ReqT, RespT> wrap(
      ServerMethodDefinition<ReqT, RespT> definition) {
    MethodDescriptor<ReqT, RespT> method = definition.getMethodDescriptor();
    return ServerMethodDefinition.create(
        method.getType() == MethodType.UNARY
            ? method.toBuilder().setType(MethodType.SERVER_STREAMING).build()
            : method,
        (call, headers) ->
            definition
                .getServerCallHandler()
                .startCall(new AnnouncingCall<>(call, method), headers));
  }

  @Override
  public void sendMessage(RespT message) {
    if (!stream.takeAnnouncement()) {
      super.sendMessage(message);
    }
  }

  @Override
  public MethodDescriptor<ReqT, RespT> getMethodDescriptor() {
    return method;
  }
}
