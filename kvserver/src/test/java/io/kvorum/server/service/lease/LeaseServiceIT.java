package io.kvorum.server.service.lease;

import static io.kvorum.replica.kv.TxnRequests.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseGrpc.LeaseBlockingStub;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.LeaseLeasesRequest;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.LeaseRevokeResponse;
import io.kvorum.proto.etcd.LeaseStatus;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.replica.auth.AuthRecords;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.pipeline.ApiServerFixture;
import io.kvorum.server.pipeline.Calls;
import io.kvorum.server.service.lease.ScriptedLessor.PendingRequest;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the Lease service (spec/api.md §3.4 and §8 cases 37 to 40).
class LeaseServiceIT {
  @TempDir Path directory;
  private ApiServerFixture fixture;
  private LeaseBlockingStub leases;

  @BeforeEach
  void setUp() throws Exception {
    fixture = ApiServerFixture.in(directory.resolve("db"));
    leases = LeaseGrpc.newBlockingStub(fixture.channel());
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void leaseLimitReached_grant_isRejectedWithoutAProposal() {
    fixture.hasTooManyLeases = true;

    assertThatThrownBy(() -> leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build()))
        .hasMessageStartingWith("RESOURCE_EXHAUSTED: kvorum: too many leases");
    assertThat(fixture.commands.proposed()).isEmpty();
  }

  @Test
  void grantWithoutId_proposed_hasPositiveIdAndAtLeastTheMinimumTtl() {
    fixture.commands.apply(LeaseGrantResponse.newBuilder().setID(9).setTTL(2).build(), 4);

    LeaseGrantResponse response =
        leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(-3).build());

    LeaseGrantRequest logged = fixture.commands.proposed().getFirst().getLeaseGrant();
    assertThat(logged.getID()).isPositive();
    assertThat(logged.getTTL()).isEqualTo(ApiServerFixture.MIN_TTL_SECONDS);
    assertThat(response.getID()).isEqualTo(9);
    assertThat(response.getTTL()).isEqualTo(2);
    assertThat(response.getHeader()).isEqualTo(fixture.headers.at(4));
    assertThat(response.getError()).isEmpty();
  }

  /// Case 37.
  @Test
  void grantWithNegativeId_proposed_keepsIdAndTtl() {
    fixture.commands.apply(LeaseGrantResponse.getDefaultInstance(), 4);
    LeaseGrantRequest request =
        LeaseGrantRequest.newBuilder().setID(Long.MIN_VALUE).setTTL(9_000_000_000L).build();

    leases.leaseGrant(request);

    assertThat(fixture.commands.proposed())
        .containsExactly(LogCommand.newBuilder().setLeaseGrant(request).build());
  }

  /// Case 38.
  @Test
  void grantWithTooLargeTtlOrUsedId_rejected_failsWithTheReason() {
    fixture.commands.reject(new Rejection.LeaseTtlTooLarge(9_000_000_001L));
    assertThat(
            Calls.failureOf(() ->
                    leases.leaseGrant(
                        LeaseGrantRequest.newBuilder().setTTL(9_000_000_001L).build()))
                .getDescription())
        .isEqualTo("etcdserver: too large lease TTL");
    fixture.commands.reject(new Rejection.LeaseExists(new LeaseId(7)));
    assertThat(
            Calls.failureOf(() ->
                    leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(5).build()))
                .getDescription())
        .isEqualTo("etcdserver: lease already exists");
  }

  @Test
  void revoke_applied_hasHeader() {
    fixture.commands.apply(LeaseRevokeResponse.getDefaultInstance(), 6);

    LeaseRevokeResponse response =
        leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(7).build());

    assertThat(response.getHeader()).isEqualTo(fixture.headers.at(6));
  }

  @Test
  void keepAlives_completedOutOfOrder_areSentInOrder() {
    KeepAliveClient stream = new KeepAliveClient();
    stream.send(7);
    stream.send(8);
    stream.send(9);
    PendingRequest<KeepAliveResult> first = fixture.lessor.next();
    PendingRequest<KeepAliveResult> second = fixture.lessor.next();
    PendingRequest<KeepAliveResult> third = fixture.lessor.next();

    third.respond(new KeepAliveResult.Renewed(90));
    second.respond(new KeepAliveResult.NotFound());
    first.respond(new KeepAliveResult.Renewed(70));

    assertThat(stream.next()).isEqualTo(response(7, 70, 1));
    assertThat(stream.next()).as("case 39").isEqualTo(response(8, 0, 1));
    assertThat(stream.next()).isEqualTo(response(9, 90, 1));
    stream.requests.onCompleted();
    assertThat(stream.next()).isEqualTo(Status.OK);
  }

  /// A concurrent revoke then has a higher revision, so the client can order the two.
  @Test
  void keepAlive_completed_hasTheRevisionFromBeforeTheRenewal() {
    KeepAliveClient stream = new KeepAliveClient();
    long before = fixture.put("a", "1");
    stream.send(7);
    PendingRequest<KeepAliveResult> pending = fixture.lessor.next();

    fixture.put("a", "2");
    pending.respond(new KeepAliveResult.Renewed(70));

    assertThat(stream.next()).isEqualTo(response(7, 70, before));
  }

  /// etcd's `KeepAliveOnce` sends one request, half-closes the stream and then waits for the
  /// response.
  @Test
  void keepAlive_clientHalfClosesBeforeResponse_closesAfterResponding() {
    KeepAliveClient stream = new KeepAliveClient();
    stream.send(7);
    stream.requests.onCompleted();

    fixture.lessor.<KeepAliveResult>next().respond(new KeepAliveResult.Renewed(70));

    assertThat(stream.next()).isEqualTo(response(7, 70, 1));
    assertThat(stream.next()).isEqualTo(Status.OK);
  }

  @Test
  void keepAlive_lessorFails_closesTheStream() {
    KeepAliveClient stream = new KeepAliveClient();
    stream.send(7);

    fixture.lessor.<KeepAliveResult>next().fail(LeaseFailure.NO_LEADER);

    assertThat(((Status) stream.next()).getDescription()).isEqualTo("etcdserver: no leader");
  }

  @Test
  void manyKeepAlives_sentInBurst_allGetResponses() {
    KeepAliveClient stream = new KeepAliveClient();
    int count = 3 * KeepAliveStream.MAX_IN_FLIGHT;
    for (int i = 1; i <= count; i++) {
      stream.send(i);
    }

    for (int i = 1; i <= count; i++) {
      PendingRequest<KeepAliveResult> pending = fixture.lessor.next();
      assertThat(pending.subject()).isEqualTo(new LeaseId(i));
      pending.respond(new KeepAliveResult.Renewed(5));
    }

    for (int i = 1; i <= count; i++) {
      assertThat(stream.next()).isEqualTo(response(i, 5, 1));
    }
  }

  @Test
  void timeToLive_leaseAlive_hasRemainingTimeAndKeys() throws Exception {
    Future<LeaseTimeToLiveResponse> response =
        Calls.start(() ->
            leases.leaseTimeToLive(
                LeaseTimeToLiveRequest.newBuilder().setID(7).setKeys(true).build()));
    PendingRequest<TimeToLiveResult> pending = fixture.lessor.next();

    long revision = fixture.lease(7, "b", "a");
    pending.respond(new TimeToLiveResult.Alive(41, 60));

    assertThat(pending.subject()).isEqualTo(new LeaseId(7));
    assertThat(response.get())
        .isEqualTo(
            LeaseTimeToLiveResponse.newBuilder()
                .setHeader(fixture.headers.at(revision))
                .setID(7)
                .setTTL(41)
                .setGrantedTTL(60)
                .addKeys(bytes("a"))
                .addKeys(bytes("b"))
                .build());
  }

  @Test
  void timeToLive_leaseRevokedBeforeItsKeysAreRead_isAbsent() throws Exception {
    Future<LeaseTimeToLiveResponse> response =
        Calls.start(() ->
            leases.leaseTimeToLive(
                LeaseTimeToLiveRequest.newBuilder().setID(7).setKeys(true).build()));

    fixture.lessor.<TimeToLiveResult>next().respond(new TimeToLiveResult.Alive(41, 60));

    assertThat(response.get().getTTL()).isEqualTo(-1);
    assertThat(response.get().getGrantedTTL()).isZero();
  }

  /// Cases 39 and 40.
  @Test
  void timeToLive_leaseAbsent_isMinusOneWithoutGrantedTtl() throws Exception {
    Future<LeaseTimeToLiveResponse> response =
        Calls.start(
            () -> leases.leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(7).build()));

    fixture.lessor.<TimeToLiveResult>next().respond(new TimeToLiveResult.NotFound());

    assertThat(response.get())
        .isEqualTo(
            LeaseTimeToLiveResponse.newBuilder()
                .setHeader(fixture.headers.at(1))
                .setID(7)
                .setTTL(-1)
                .build());
  }

  /// The leader may have enabled auth before this member applies that entry.
  @Test
  void timeToLive_authEnabledOnLeader_requiresAuthentication() throws Exception {
    fixture.applyBeforeReads = () -> fixture.apply(new AuthRecords()::store);
    Future<Status> response =
        Calls.start(() ->
            Calls.failureOf(() ->
                leases.leaseTimeToLive(
                    LeaseTimeToLiveRequest.newBuilder().setID(7).setKeys(true).build())));

    fixture.lessor.<TimeToLiveResult>next().respond(new TimeToLiveResult.Alive(41, 60));

    assertThat(response.get().getDescription()).isEqualTo("etcdserver: user name is empty");
  }

  @Test
  void leases_listed_areInTheOrderOfTheirGrants() {
    fixture.apply(batch -> batch.putLease(new LeaseRecord(-1, 60, 60_000, 70)));
    fixture.apply(batch -> batch.putLease(new LeaseRecord(9, 60, 60_000, 30)));
    fixture.apply(batch -> batch.putLease(new LeaseRecord(4, 60, 60_000, 50)));
    long revision = fixture.put("a", "1");

    LeaseLeasesResponse response = leases.leaseLeases(LeaseLeasesRequest.getDefaultInstance());

    assertThat(response.getLeasesList()).map(LeaseStatus::getID).containsExactly(9L, 4L, -1L);
    assertThat(response.getHeader()).isEqualTo(fixture.headers.at(revision));
  }

  private LeaseKeepAliveResponse response(long id, long ttlSeconds, long revision) {
    return LeaseKeepAliveResponse.newBuilder()
        .setHeader(fixture.headers.at(revision))
        .setID(id)
        .setTTL(ttlSeconds)
        .build();
  }

  private final class KeepAliveClient implements StreamObserver<LeaseKeepAliveResponse> {
    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();
    private final StreamObserver<LeaseKeepAliveRequest> requests =
        LeaseGrpc.newStub(fixture.channel()).leaseKeepAlive(this);

    void send(long lease) {
      requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    }

    /// Returns the next response, or the status if the stream has ended.
    Object next() {
      try {
        return received.poll(20, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }

    @Override
    public void onNext(LeaseKeepAliveResponse response) {
      received.add(response);
    }

    @Override
    public void onError(Throwable failure) {
      received.add(Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {
      received.add(Status.OK);
    }
  }
}
