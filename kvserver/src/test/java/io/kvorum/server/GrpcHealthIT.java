package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.DefragmentRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MemberAddRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.server.member.StartupException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Members implement the gRPC health service as etcd does (spec/operations.md §2.1).
class GrpcHealthIT {
  private static final ByteString KEY = ByteString.copyFromUtf8("key");
  private static final HealthCheckRequest SERVER = HealthCheckRequest.getDefaultInstance();
  private static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  @TempDir private Path directory;
  private final List<ManagedChannel> channels = new ArrayList<>();
  private EmbeddedMember one;
  private EmbeddedMember two;

  @BeforeEach
  void choosePorts() throws IOException {
    one = EmbeddedMember.in(directory, "one");
    two = EmbeddedMember.in(directory, "two");
  }

  @AfterEach
  void disconnect() {
    channels.forEach(ManagedChannel::shutdownNow);
  }

  private ManagedChannel connect(EmbeddedMember member) {
    ManagedChannel channel =
        Grpc.newChannelBuilderForAddress(
                "127.0.0.1", member.clientPort(), InsecureChannelCredentials.create())
            .build();
    channels.add(channel);
    return channel;
  }

  /// Opens a watch that requires a leader and returns its final status.
  private static CompletableFuture<Status> watchWithLeader(ManagedChannel channel) {
    Metadata headers = new Metadata();
    headers.put(HAS_LEADER, "true");
    CompletableFuture<Status> end = new CompletableFuture<>();
    StreamObserver<WatchRequest> _ =
        WatchGrpc.newStub(channel)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
            .watch(
                new StreamObserver<WatchResponse>() {
                  @Override
                  public void onNext(WatchResponse response) {}

                  @Override
                  public void onError(Throwable error) {
                    end.complete(Status.fromThrowable(error));
                  }

                  @Override
                  public void onCompleted() {
                    end.complete(Status.OK);
                  }
                });
    return end;
  }

  private CompletableFuture<KvorumServer> startAsync(EmbeddedMember member) {
    CompletableFuture<KvorumServer> started = new CompletableFuture<>();
    Thread.ofPlatform()
        .start(() -> {
          try {
            started.complete(member.start(List.of(one, two)));
          } catch (StartupException e) {
            started.completeExceptionally(e);
          }
        });
    return started;
  }

  @Test
  void peerStopsAndLeaderIsLost_isServingAndAllowsSerializableReads() throws Exception {
    CompletableFuture<KvorumServer> peer = startAsync(two);
    try (KvorumServer _ = one.start(List.of(one, two))) {
      ManagedChannel channel = connect(one);
      var keys = KVGrpc.newBlockingStub(channel);
      var _ = keys.put(PutRequest.newBuilder().setKey(KEY).build());
      CompletableFuture<Status> leaderLost = watchWithLeader(channel);

      peer.get(1, TimeUnit.MINUTES).close();
      assertThat(leaderLost.get(1, TimeUnit.MINUTES).getDescription())
          .isEqualTo("etcdserver: no leader");

      assertThat(HealthGrpc.newBlockingStub(channel).check(SERVER).getStatus())
          .isEqualTo(ServingStatus.SERVING);
      assertThat(
              keys.range(RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build())
                  .getKvsCount())
          .isEqualTo(1);
    }
  }

  @Test
  void defragmentationWithFeatureGate_isNotServingUntilDone() throws Exception {
    String gates = "StopGRPCServiceOnDefrag=true";
    try (KvorumServer _ = one.builder(List.of(one)).set("feature-gates", gates).start()) {
      ManagedChannel channel = connect(one);
      Iterator<HealthCheckResponse> health = HealthGrpc.newBlockingStub(channel).watch(SERVER);
      assertThat(health.next().getStatus()).isEqualTo(ServingStatus.SERVING);

      var _ =
          MaintenanceGrpc.newBlockingStub(channel)
              .defragment(DefragmentRequest.getDefaultInstance());

      assertThat(health.next().getStatus()).isEqualTo(ServingStatus.NOT_SERVING);
      assertThat(health.next().getStatus()).isEqualTo(ServingStatus.SERVING);
    }
  }

  /// A learner serves few request types, so health-checking clients should pick another member.
  @Test
  void learner_rejectsHealthChecks() throws Exception {
    try (KvorumServer _ = one.start(List.of(one))) {
      var _ =
          ClusterGrpc.newBlockingStub(connect(one))
              .memberAdd(
                  MemberAddRequest.newBuilder()
                      .addPeerURLs(two.peerUrl())
                      .setIsLearner(true)
                      .build());

      try (KvorumServer _ =
          two.builder(List.of(one, two)).set("initial-cluster-state", "existing").start()) {
        assertThatThrownBy(() -> HealthGrpc.newBlockingStub(connect(two)).check(SERVER))
            .hasMessageContaining("etcdserver: rpc not supported for learner");
      }
    }
  }
}
