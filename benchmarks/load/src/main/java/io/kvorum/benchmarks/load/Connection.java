package io.kvorum.benchmarks.load;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.channel.EventLoop;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// An HTTP/2 connection and the event loop that handles its responses.
///
/// @param recorder the event loop's stats recorder, which is shared by all connections on that loop
public record Connection(ManagedChannel channel, EventLoop loop, StatsRecorder recorder) {

  /// Makes a unary call.
  ///
  /// @param onFailure called if the call fails
  /// @param onResponse called with the serialized response
  <ReqT> void call(
      MethodDescriptor<ReqT, byte[]> method,
      ReqT request,
      Consumer<Status> onFailure,
      Consumer<byte[]> onResponse) {
    stream(
        method,
        request,
        new ClientCall.Listener<>() {
          private byte @Nullable [] response;

          @Override
          public void onMessage(byte[] message) {
            response = message;
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            byte[] received = response;
            if (!status.isOk()) {
              onFailure.accept(status);
            } else if (received == null) {
              onFailure.accept(Status.INTERNAL.withDescription("no response"));
            } else {
              onResponse.accept(received);
            }
          }
        });
  }

  /// Makes a server-streaming call.
  <ReqT> void stream(
      MethodDescriptor<ReqT, byte[]> method, ReqT request, ClientCall.Listener<byte[]> listener) {
    open(method, request, listener).halfClose();
  }

  /// Opens a bidirectional stream. Requests all responses up front, so the listener needs no flow
  /// control.
  <ReqT> ClientCall<ReqT, byte[]> open(
      MethodDescriptor<ReqT, byte[]> method,
      ReqT firstRequest,
      ClientCall.Listener<byte[]> listener) {
    ClientCall<ReqT, byte[]> call = channel.newCall(method, CallOptions.DEFAULT);
    call.start(listener, new Metadata());
    call.request(Integer.MAX_VALUE);
    call.sendMessage(firstRequest);
    return call;
  }
}
