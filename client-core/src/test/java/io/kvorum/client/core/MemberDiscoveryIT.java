package io.kvorum.client.core;

import static io.kvorum.client.core.ScriptedServer.WAIT_SECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.InsecureServerCredentials;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/// Tests which of the advertised URLs get calls.
class MemberDiscoveryIT {
  private static final int CALLS = 30;

  private static ScriptedServer server(long clusterId, ScriptedServer... advertised)
      throws IOException {
    MemberListResponse.Builder members =
        MemberListResponse.newBuilder()
            .setHeader(ResponseHeader.newBuilder().setClusterId(clusterId));
    for (ScriptedServer member : advertised) {
      members.addMembers(Member.newBuilder().addClientURLs("http://" + member.endpoint()));
    }
    MemberListResponse response = members.build();
    return new ScriptedServer(
        ScriptedServer.builderForPort(0, InsecureServerCredentials.create())
            .addService(
                new ClusterGrpc.ClusterImplBase() {
                  @Override
                  public void memberList(
                      MemberListRequest request, StreamObserver<MemberListResponse> observer) {
                    observer.onNext(response);
                    observer.onCompleted();
                  }
                }));
  }

  @Test
  void advertisedUrl_leadsToAnotherCluster_getsNoCalls() throws Exception {
    try (ScriptedServer stranger = server(23);
        ScriptedServer member = server(17);
        ScriptedServer seed = server(17, stranger, member);
        RpcClient client =
            RpcClient.builder(seed.endpoint()).balanceLoad().discoverMembers().build()) {
      long deadlineNanos = System.nanoTime() + SECONDS.toNanos(3 * WAIT_SECONDS);

      while (member.received.size() < CALLS) {
        assertThat(deadlineNanos - System.nanoTime()).isPositive();
        client.kv().put("k", "v").get(WAIT_SECONDS, SECONDS);
      }

      assertThat(stranger.received).isEmpty();
    }
  }
}
