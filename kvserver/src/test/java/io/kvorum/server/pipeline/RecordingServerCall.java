package io.kvorum.server.pipeline;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import java.util.Optional;

/// A Range call that only remembers the status with which it was closed.
final class RecordingServerCall extends ServerCall<RangeRequest, RangeResponse> {
  Optional<Status> status = Optional.empty();

  @Override
  public void close(Status closed, Metadata trailers) {
    status = Optional.of(closed);
  }

  @Override
  public MethodDescriptor<RangeRequest, RangeResponse> getMethodDescriptor() {
    return KVGrpc.getRangeMethod();
  }

  @Override
  public void request(int numMessages) {}

  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(RangeResponse message) {}

  @Override
  public boolean isCancelled() {
    return false;
  }
}
