package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.kvorum.client.core.KeepAlive;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.Polling;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The leader manages leases, but clients can send lease requests to any member.
@Tag("full")
class LeaseForwardingIT {
  private static final int MEMBERS = 3;
  private static final int WAIT_SECONDS = 60;
  private static final Duration TTL = Duration.ofSeconds(12);

  /// Long enough to survive a slow fsync, yet leaves time for a second election within the TTL.
  private static final String ELECTION_TIMEOUT = "--election-timeout=3000";

  private static final List<RpcClient> clients = new ArrayList<>();

  private static Cluster cluster;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster = Cluster.builder(directory).size(MEMBERS).proxied().flags(ELECTION_TIMEOUT).start();
    for (String endpoint : cluster.endpoints()) {
      clients.add(
          RpcClient.builder("http://" + endpoint)
              .callTimeout(Duration.ofSeconds(WAIT_SECONDS))
              .build());
    }
  }

  @AfterAll
  static void stop() {
    clients.forEach(RpcClient::close);

    cluster.close();
  }

  /// The member that grants a lease can be ahead of the leader's applied index when it responds.
  @Test
  void leaseGrantedOnOneMember_isImmediatelyVisibleOnOthers() throws Exception {
    for (int i = 0; i < 30; i++) {
      int granter = i % MEMBERS;
      int second = (granter + 1) % MEMBERS;
      int third = (granter + 2) % MEMBERS;
      long lease = clients.get(granter).lease().grant(TTL).get().getID();

      long renewedNanos = System.nanoTime();
      assertThat(keepAlive(second, List.of(lease)).getFirst().getTTL()).isEqualTo(TTL.toSeconds());
      clients.get(second).kv().put(Put.of("k" + i, "v").lease(lease)).get();
      LeaseTimeToLiveResponse timeToLive =
          clients.get(third).lease().timeToLiveWithKeys(lease).get();

      Duration minRemaining = TTL.minusNanos(System.nanoTime() - renewedNanos);
      assertThat(timeToLive.getTTL()).isBetween(minRemaining.toSeconds(), TTL.toSeconds());
      assertThat(timeToLive.getGrantedTTL()).isEqualTo(TTL.toSeconds());
      assertThat(timeToLive.getKeysList())
          .extracting(key -> key.toStringUtf8())
          .containsExactly("k" + i);
      assertThat(timeToLive.getHeader().getMemberId())
          .isEqualTo(cluster.member(third).status().getHeader().getMemberId());
      clients.get(third).lease().revoke(lease).get();
      assertThat(keepAlive(second, List.of(lease)).getFirst().getTTL()).isZero();
      assertThat(clients.get(granter).lease().timeToLive(lease).get().getTTL()).isEqualTo(-1);
    }
  }

  @Test
  void thousandLeases_pipelinedKeepAlivesOnEveryMember_getResponsesInOrder() throws Exception {
    List<CompletableFuture<LeaseGrantResponse>> grants =
        IntStream.range(0, 1_000)
            .mapToObj(i -> clients.getFirst().lease().grant(Duration.ofSeconds(60 + i % 3)))
            .toList();
    List<Long> leases = grants.stream().map(grant -> grant.join().getID()).toList();

    for (int member = 0; member < MEMBERS; member++) {
      List<LeaseKeepAliveResponse> responses = keepAlive(member, leases);

      assertThat(responses).extracting(LeaseKeepAliveResponse::getID).isEqualTo(leases);
      assertThat(responses)
          .extracting(LeaseKeepAliveResponse::getTTL)
          .containsExactlyElementsOf(LongStream.range(0, 1_000).mapToObj(i -> 60 + i % 3).toList());
    }
  }

  @Test
  void leaderKilled_leaseRenewedViaFollowerSurvives_andExpiresWhenClientStops() throws Exception {
    int leader = leader();
    RpcClient followerClient = clients.get((leader + 1) % MEMBERS);
    RpcClient other = clients.get((leader + 2) % MEMBERS);
    long lease = clients.get(leader).lease().grant(TTL).get().getID();
    followerClient.kv().put(Put.of("k", "v").lease(lease)).get();
    KeepAlive renewer = followerClient.lease().keepAlive(lease, TTL);
    awaitRenewals(renewer, 1);

    cluster.member(leader).kill();
    awaitRenewals(renewer, renewer.renewals() + 1);
    awaitRenewals(renewer, renewer.renewals() + 4); // longer than the TTL plus an election timeout

    assertThat(renewer.lost()).isNotDone();
    assertThat(other.lease().timeToLive(lease).get().getTTL()).isPositive();
    assertThat(other.kv().get("k").get().getCount()).isEqualTo(1);

    renewer.close();
    Polling.await("the lease to expire")
        .until(() -> other.lease().timeToLive(lease).get().getTTL() < 0);
    assertThat(other.kv().get("k").get().getCount()).isZero();
    cluster.member(leader).restart();
  }

  private static void awaitRenewals(KeepAlive renewer, long renewals) {
    await("lease renewals").until(() -> renewer.renewals() >= renewals || renewer.lost().isDone());
    assertThat(renewer.lost()).isNotDone();
  }

  private int leader() {
    return cluster.members().indexOf(cluster.leader());
  }

  /// Pipelines keep-alives for all leases on one stream.
  private List<LeaseKeepAliveResponse> keepAlive(int member, List<Long> leases) throws Exception {
    List<LeaseKeepAliveResponse> responses = new ArrayList<>();
    CompletableFuture<List<LeaseKeepAliveResponse>> completed = new CompletableFuture<>();
    StreamObserver<LeaseKeepAliveRequest> requests =
        LeaseGrpc.newStub(cluster.member(member).channel())
            .leaseKeepAlive(
                new StreamObserver<>() {
                  @Override
                  public void onNext(LeaseKeepAliveResponse response) {
                    responses.add(response);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    completed.completeExceptionally(failure);
                  }

                  @Override
                  public void onCompleted() {
                    completed.complete(responses);
                  }
                });
    leases.forEach(id -> requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build()));
    requests.onCompleted();
    return completed.get(WAIT_SECONDS, TimeUnit.SECONDS);
  }
}
