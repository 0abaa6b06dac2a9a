package io.kvorum.e2e.hostile;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import java.time.Duration;
import java.util.Optional;

/// A regular gRPC connection to a member, with an optional auth token. Never retries, so tests see
/// every rejection.
final class Session implements AutoCloseable {
  /// A member that takes longer than this to respond counts as frozen.
  static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

  private final ManagedChannel connection;
  private final Channel channel;

  Session(int port, Optional<String> token) {
    connection =
        Grpc.newChannelBuilder("127.0.0.1:" + port, InsecureChannelCredentials.create())
            .maxInboundMessageSize(64 << 20)
            .disableRetry()
            .build();
    Metadata headers = new Metadata();
    token.ifPresent(
        t -> headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), t));
    channel =
        ClientInterceptors.intercept(
            connection, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  Channel channel() {
    return channel;
  }

  KVGrpc.KVBlockingStub kv() {
    return withDeadline(KVGrpc.newBlockingStub(channel));
  }

  LeaseGrpc.LeaseBlockingStub lease() {
    return withDeadline(LeaseGrpc.newBlockingStub(channel));
  }

  AuthGrpc.AuthBlockingStub auth() {
    return withDeadline(AuthGrpc.newBlockingStub(channel));
  }

  MaintenanceGrpc.MaintenanceBlockingStub maintenance() {
    return withDeadline(MaintenanceGrpc.newBlockingStub(channel));
  }

  private static <S extends AbstractStub<S>> S withDeadline(S stub) {
    return stub.withDeadlineAfter(CALL_TIMEOUT);
  }

  @Override
  public void close() {
    connection.shutdownNow();
  }
}
