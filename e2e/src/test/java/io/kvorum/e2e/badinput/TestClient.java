package io.kvorum.e2e.badinput;

import com.google.protobuf.ByteString;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.embedded.TestCluster;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.HashKVResponse;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import java.util.concurrent.TimeUnit;

/// A minimal client for these tests.
record TestClient(ManagedChannel channel) implements AutoCloseable {
  private static final int MAX_RESPONSE_BYTES = 256 << 20;
  private static final long DEADLINE_SECONDS = 20;

  static TestClient of(ServerProcess server) {
    return of(server, InsecureChannelCredentials.create());
  }

  static TestClient of(ServerProcess server, ChannelCredentials credentials) {
    return connect(server.endpoint(), credentials);
  }

  static TestClient of(TestCluster kvorum) {
    return connect(
        kvorum.endpoints().getFirst().getAuthority(), InsecureChannelCredentials.create());
  }

  private static TestClient connect(String endpoint, ChannelCredentials credentials) {
    return new TestClient(
        Grpc.newChannelBuilder(endpoint, credentials)
            .maxInboundMessageSize(MAX_RESPONSE_BYTES)
            .build());
  }

  KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel).withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  LeaseGrpc.LeaseBlockingStub lease() {
    return LeaseGrpc.newBlockingStub(channel).withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  /// Writes a key and returns the revision of the write.
  long put(String key, ByteString value) {
    PutRequest request =
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(value).build();
    return kv().put(request).getHeader().getRevision();
  }

  long put(String key, String value) {
    return put(key, ByteString.copyFromUtf8(value));
  }

  RangeResponse get(String key) {
    return kv().range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
  }

  /// Returns the hash of all keys and values, with the revisions it covers.
  HashKVResponse hash() {
    return MaintenanceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
        .hashKV(HashKVRequest.getDefaultInstance());
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
