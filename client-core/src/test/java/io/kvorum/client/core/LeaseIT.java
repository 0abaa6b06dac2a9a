package io.kvorum.client.core;

import static io.kvorum.client.core.ScriptedServer.take;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests keep-alives against servers that stop, do not respond, or report an unknown lease.
class LeaseIT {
  private static final Duration LONG_TTL = Duration.ofMinutes(10);

  private ScriptedServer first;
  private ScriptedServer second;
  private RpcClient client;

  @BeforeEach
  void start() throws IOException {
    first = new ScriptedServer();
    second = new ScriptedServer();
    client = RpcClient.of(first.endpoint(), second.endpoint());
  }

  @AfterEach
  void stop() {
    client.close();
    first.close();
    second.close();
  }

  private static LeaseKeepAliveResponse renewed(long id, long ttlSeconds) {
    return LeaseKeepAliveResponse.newBuilder().setID(id).setTTL(ttlSeconds).build();
  }

  private static long requestedId(
      ScriptedServer.Stream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream)
      throws InterruptedException {
    return stream.next().getID();
  }

  private static RpcException awaitLost(KeepAlive keepAlive) throws Exception {
    return keepAlive.lost().get(ScriptedServer.WAIT_SECONDS, TimeUnit.SECONDS);
  }

  @Test
  void severalLeases_areRenewedRepeatedlyOnOneStream() throws Exception {
    KeepAlive one = client.lease().keepAlive(1, LONG_TTL);
    KeepAlive two = client.lease().keepAlive(2, LONG_TTL);
    var stream = take(first.keepAlives);

    assertThat(requestedId(stream)).isEqualTo(1);
    assertThat(requestedId(stream)).isEqualTo(2);
    stream.responses().onNext(renewed(2, 600));
    stream.responses().onNext(renewed(1, 1));
    assertThat(requestedId(stream)).as("a third of the TTL later").isEqualTo(1);
    stream.responses().onNext(renewed(1, 1));
    assertThat(requestedId(stream)).isEqualTo(1);

    assertThat(one.renewals()).isEqualTo(2);
    assertThat(two.renewals()).isEqualTo(1);
    assertThat(first.hasLeader).containsExactly("true");
  }

  @Test
  void memberStopped_keepAliveFailsOverToNextEndpoint() throws Exception {
    KeepAlive keepAlive = client.lease().keepAlive(1, LONG_TTL);
    var before = take(first.keepAlives);
    assertThat(requestedId(before)).isEqualTo(1);
    before.responses().onNext(renewed(1, 600));

    first.close();

    var after = take(second.keepAlives);
    assertThat(requestedId(after)).isEqualTo(1);
    assertThat(keepAlive.lost()).isNotDone();
  }

  @Test
  void unresponsiveMember_isAbandonedAfterOneThirdOfTtl() throws Exception {
    KeepAlive keepAlive = client.lease().keepAlive(1, Duration.ofSeconds(3));
    assertThat(requestedId(take(first.keepAlives))).isEqualTo(1);

    assertThat(requestedId(take(second.keepAlives))).isEqualTo(1);
    assertThat(keepAlive.lost()).isNotDone();
  }

  /// The server may have granted the lease long before its response arrives.
  @Test
  void grantedLease_ttlCountsFromRequestTime() throws Exception {
    Duration pause = Duration.ofMillis(300); // jitter removes up to half
    RpcClient.Builder slowRetries =
        RpcClient.builder(first.endpoint()).retryPolicy(new RetryPolicy(pause, pause));
    first.failures.add(Status.UNAVAILABLE.withDescription("etcdserver: no leader"));
    try (RpcClient alone = slowRetries.build()) {
      KeepAlive keepAlive =
          alone
              .lease()
              .grantAndKeepAlive(LONG_TTL)
              .get(ScriptedServer.WAIT_SECONDS, TimeUnit.SECONDS);
      Duration remaining = keepAlive.remaining();

      assertThat(keepAlive.id()).isEqualTo(ScriptedServer.LEASE);
      assertThat(remaining)
          .isLessThanOrEqualTo(LONG_TTL.multipliedBy(19).dividedBy(20).minus(pause.dividedBy(2)))
          .isPositive();
    }
  }

  @Test
  void unknownLease_isLost() throws Exception {
    KeepAlive keepAlive = client.lease().keepAlive(1, LONG_TTL);
    var stream = take(first.keepAlives);
    requestedId(stream);
    stream.responses().onNext(renewed(1, 0));

    assertThat(awaitLost(keepAlive))
        .hasMessage("etcdserver: requested lease not found")
        .extracting(RpcException::code)
        .isEqualTo(Status.Code.NOT_FOUND);
  }

  @Test
  void noResponseWithinTtl_leaseIsLost() throws Exception {
    KeepAlive keepAlive = client.lease().keepAlive(1, Duration.ofSeconds(1));

    assertThat(awaitLost(keepAlive).code()).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
  }

  @Test
  void noServerWithinTtl_leaseIsLost() throws Exception {
    try (RpcClient alone = RpcClient.of(ScriptedServer.deadEndpoint())) {
      KeepAlive keepAlive = alone.lease().keepAlive(1, Duration.ofSeconds(1));

      assertThat(awaitLost(keepAlive).code()).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
    }
  }

  @Test
  void streamRejectedPermanently_leaseIsLost() throws Exception {
    KeepAlive keepAlive = client.lease().keepAlive(1, LONG_TTL);
    take(first.keepAlives)
        .responses()
        .onError(Status.PERMISSION_DENIED.withDescription("no").asRuntimeException());

    assertThat(awaitLost(keepAlive).code()).isEqualTo(Status.Code.PERMISSION_DENIED);
  }

  @Test
  void closedKeepAlive_othersContinue() throws Exception {
    KeepAlive closed = client.lease().keepAlive(1, LONG_TTL);
    client.lease().keepAlive(2, LONG_TTL);
    var stream = take(first.keepAlives);
    requestedId(stream);
    requestedId(stream);

    closed.close();
    stream.responses().onNext(renewed(1, 0));
    stream.responses().onNext(renewed(2, 1));

    assertThat(requestedId(stream)).isEqualTo(2);
    assertThat(closed.lost()).isNotDone();
  }

  @Test
  void executorIsBlocked_keepAliveStillProcessesResponses() throws Exception {
    try (RpcClient blocked = RpcClient.builder(first.endpoint()).executor(task -> {}).build()) {
      KeepAlive keepAlive = blocked.lease().keepAlive(1, LONG_TTL);
      var stream = take(first.keepAlives);
      assertThat(requestedId(stream)).isEqualTo(1);

      stream.responses().onNext(renewed(1, 600));
      stream.responses().onError(Status.UNAVAILABLE.asRuntimeException());

      assertThat(requestedId(take(first.keepAlives))).isEqualTo(1);
      assertThat(keepAlive.renewals()).isEqualTo(1);
    }
  }

  @Test
  void closedClient_keepAliveStarts_isLostAtOnce() throws Exception {
    client.close();

    KeepAlive keepAlive = client.lease().keepAlive(1, LONG_TTL);

    assertThat(awaitLost(keepAlive)).hasMessage("the client was closed");
  }
}
