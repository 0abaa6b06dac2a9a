package io.kvorum.server.pipeline;

import static io.kvorum.proto.auth.Permission.Type.READ;
import static io.kvorum.proto.auth.Permission.Type.READWRITE;
import static io.kvorum.replica.auth.AuthRecords.allow;
import static io.kvorum.replica.kv.TxnRequests.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.KVGrpc.KVBlockingStub;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseGrpc.LeaseBlockingStub;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.LeaseLeasesRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.auth.AuthRecords;
import io.kvorum.replica.command.Principal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests authorization in each service. Alice can read and write the keys from `a` to `c`. Keys `a`
/// and `d` are attached to lease 7.
class ServiceAuthorizationIT {
  private static final Status.Code DENIED = Status.Code.PERMISSION_DENIED;

  @TempDir private Path directory;
  private ApiServerFixture fixture;
  private KVBlockingStub kv;
  private KVBlockingStub alice;
  private LeaseBlockingStub leases;

  @BeforeEach
  void startServer() throws Exception {
    fixture = ApiServerFixture.in(directory.resolve("db"));
    fixture.write(txn -> txn.put(bytes("a"), ByteString.EMPTY, 7));
    fixture.write(txn -> txn.put(bytes("d"), ByteString.EMPTY, 7));
    fixture.apply(
        new AuthRecords().withRole("writer", allow(READWRITE, "a", "c")).withUser("alice", "writer")
            ::store);
    kv = KVGrpc.newBlockingStub(fixture.channel());
    alice = fixture.as("alice", kv);
    leases = LeaseGrpc.newBlockingStub(fixture.channel());
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  private static RangeRequest range(String key, String rangeEnd) {
    return RangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(rangeEnd)).build();
  }

  @Test
  void ranges_read_needPermissionForAllTheirKeys() {
    assertThat(alice.range(range("a", "c")).getCount()).isEqualTo(1);
    assertThat(Calls.failureOf(() -> alice.range(range("a", "d"))).getCode()).isEqualTo(DENIED);
    assertThat(
            Calls.failureOf(
                    () -> alice.range(range("d", "").toBuilder().setSerializable(true).build()))
                .getCode())
        .isEqualTo(DENIED);
    assertThat(
            Calls.failureOf(() -> alice.range(range("d", "").toBuilder().setRevision(3).build()))
                .getCode())
        .as("historical read")
        .isEqualTo(DENIED);
    assertThat(
            Calls.failureOf(
                    () -> alice.range(range("d", "").toBuilder().setCountOnly(true).build()))
                .getCode())
        .isEqualTo(DENIED);
    assertThat(fixture.as("root", kv).range(range("\0", "\0")).getCount()).isEqualTo(2);
  }

  @Test
  void readOnlyTxn_needsPermissionForComparesAndBothBranches() {
    TxnRequest.Builder allowed =
        TxnRequest.newBuilder()
            .addCompare(Compare.newBuilder().setKey(bytes("a")))
            .addSuccess(RequestOp.newBuilder().setRequestRange(range("b", "")));

    assertThat(alice.txn(allowed.build()).getSucceeded()).as("a exists").isFalse();
    assertThat(
            Calls.failureOf(() ->
                    alice.txn(
                        allowed
                            .clone()
                            .addCompare(Compare.newBuilder().setKey(bytes("d")))
                            .build()))
                .getCode())
        .isEqualTo(DENIED);
    assertThat(
            Calls.failureOf(() ->
                    alice.txn(
                        allowed
                            .clone()
                            .addFailure(RequestOp.newBuilder().setRequestRange(range("d", "")))
                            .build()))
                .getCode())
        .isEqualTo(DENIED);
  }

  @Test
  void unauthenticatedCallers_areRejectedWithReason() {
    Metadata wrong = new Metadata();
    wrong.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "wrong.1");
    KVBlockingStub forged = kv.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(wrong));

    assertThat(Calls.failureOf(() -> kv.range(range("a", ""))).getDescription())
        .isEqualTo("etcdserver: user name is empty");
    assertThat(Calls.failureOf(() -> forged.range(range("a", ""))).getDescription())
        .isEqualTo("etcdserver: invalid auth token");
    assertThat(
            Calls.failureOf(() -> forged.put(PutRequest.newBuilder().setKey(bytes("a")).build()))
                .getDescription())
        .isEqualTo("etcdserver: invalid auth token");
    assertThat(fixture.commands.proposed()).isEmpty();
  }

  @Test
  void token_unusedForItsTtl_isRejected() {
    assertThat(alice.range(range("a", "")).getCount()).isEqualTo(1);

    fixture.clock.advance(Duration.ofMinutes(5));

    assertThat(Calls.failureOf(() -> alice.range(range("a", ""))).getDescription())
        .isEqualTo("etcdserver: invalid auth token");
  }

  /// A member can receive a token issued through another member before it has applied the
  /// authenticate entry.
  @Test
  void tokenFromUnappliedEntry_used_waitsUntilEntryIsApplied() {
    Metadata metadata = new Metadata();
    metadata.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "secret.1000");
    int before = fixture.readIndexRequests.get();

    Status status =
        Calls.failureOf(() ->
            kv.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(metadata))
                .range(range("a", "").toBuilder().setSerializable(true).build()));

    assertThat(status.getDescription()).isEqualTo("etcdserver: invalid auth token");
    assertThat(fixture.readIndexRequests).as("one wait, and no read").hasValue(before + 1);
  }

  @Test
  void put_proposed_carriesUser() {
    fixture.commands.apply(PutResponse.getDefaultInstance(), 5);

    alice.put(PutRequest.newBuilder().setKey(bytes("a")).build());

    assertThat(fixture.commands.principals())
        .containsExactly(new Principal.User("alice", AuthRecords.REVISION));
  }

  @Test
  void rootOnlyRequests_fromOtherUsers_doNotReachHandler() {
    var maintenance = MaintenanceGrpc.newBlockingStub(fixture.channel());

    assertThat(
            Calls.failureOf(() ->
                    fixture.as("alice", maintenance).hashKV(HashKVRequest.getDefaultInstance()))
                .getCode())
        .isEqualTo(DENIED);
    assertThat(fixture.as("root", maintenance).hashKV(HashKVRequest.getDefaultInstance()).getHash())
        .isNotZero();
    assertThat(
            Calls.failureOf(() -> maintenance.status(StatusRequest.getDefaultInstance()))
                .getDescription())
        .isEqualTo("etcdserver: user name is empty");
    assertThat(
            fixture.as("alice", maintenance).status(StatusRequest.getDefaultInstance()).getLeader())
        .isEqualTo(ApiServerFixture.LEADER.value());
  }

  /// Key names are confidential as well.
  @Test
  void leaseKeys_requested_requireReadPermission() {
    fixture.lease(7, "a", "d");
    LeaseTimeToLiveRequest request =
        LeaseTimeToLiveRequest.newBuilder().setID(7).setKeys(true).build();

    Future<Status> denied =
        Calls.start(
            () -> Calls.failureOf(() -> fixture.as("alice", leases).leaseTimeToLive(request)));
    fixture.lessor.<TimeToLiveResult>next().respond(new TimeToLiveResult.Alive(5, 10));
    Future<Long> allowed =
        Calls.start(() -> fixture.as("root", leases).leaseTimeToLive(request).getTTL());
    fixture.lessor.<TimeToLiveResult>next().respond(new TimeToLiveResult.Alive(5, 10));

    assertThat(denied)
        .succeedsWithin(20, TimeUnit.SECONDS)
        .extracting(Status::getCode)
        .isEqualTo(DENIED);
    assertThat(allowed).succeedsWithin(20, TimeUnit.SECONDS).isEqualTo(5L);
  }

  @Test
  void leases_listed_needPermissionToReadAllTheirKeys() {
    LeaseLeasesRequest request = LeaseLeasesRequest.getDefaultInstance();

    fixture.lease(8, "b");
    assertThat(fixture.as("alice", leases).leaseLeases(request).getLeasesCount()).isEqualTo(1);

    fixture.lease(7);
    assertThat(Calls.failureOf(() -> fixture.as("alice", leases).leaseLeases(request)).getCode())
        .isEqualTo(DENIED);
  }

  @Test
  void lease_renewed_needsPermissionToWriteItsKeys() {
    assertThat(renew("alice", 7))
        .failsWithin(20, TimeUnit.SECONDS)
        .withThrowableThat()
        .withMessageContaining("permission denied");

    CompletableFuture<Long> rootResult = renew("root", 7);
    fixture.lessor.<KeepAliveResult>next().respond(new KeepAliveResult.Renewed(60));

    assertThat(rootResult).succeedsWithin(20, TimeUnit.SECONDS).isEqualTo(60L);
  }

  /// Renews a lease once, and returns its TTL.
  private CompletableFuture<Long> renew(String user, long lease) {
    CompletableFuture<Long> ttl = new CompletableFuture<>();
    StreamObserver<LeaseKeepAliveRequest> requests =
        fixture
            .as(user, LeaseGrpc.newStub(fixture.channel()))
            .leaseKeepAlive(
                new StreamObserver<>() {
                  @Override
                  public void onNext(LeaseKeepAliveResponse response) {
                    ttl.complete(response.getTTL());
                  }

                  @Override
                  public void onError(Throwable failure) {
                    ttl.completeExceptionally(failure);
                  }

                  @Override
                  public void onCompleted() {}
                });
    requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    return ttl;
  }

  @Test
  void permissionsChanged_nextRead_seesChange() {
    fixture.apply(
        new AuthRecords().withRole("other", allow(READ, "d", "")).withUser("alice", "other")
            ::store);

    assertThat(alice.range(range("d", "")).getCount()).isEqualTo(1);
    assertThat(Calls.failureOf(() -> alice.range(range("a", ""))).getCode()).isEqualTo(DENIED);
  }
}
