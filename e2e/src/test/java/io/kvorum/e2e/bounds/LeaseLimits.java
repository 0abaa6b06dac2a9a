package io.kvorum.e2e.bounds;

import static io.kvorum.e2e.bounds.LimitsClient.MAX_PAYLOAD_BYTES;
import static io.kvorum.e2e.bounds.LimitsClient.attempt;
import static io.kvorum.e2e.bounds.LimitsClient.burst;
import static io.kvorum.e2e.bounds.LimitsClient.bytes;
import static io.kvorum.e2e.bounds.LimitsClient.countToExceedHeap;
import static io.kvorum.e2e.bounds.LimitsClient.drain;
import static io.kvorum.e2e.bounds.LimitsClient.inParallel;
import static io.kvorum.e2e.bounds.LimitsClient.padded;
import static io.kvorum.e2e.bounds.LimitsClient.retry;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.LeasesRequest;
import io.kvorum.proto.admin.LocksRequest;
import io.kvorum.proto.election.CampaignRequest;
import io.kvorum.proto.election.CampaignResponse;
import io.kvorum.proto.election.ElectionGrpc;
import io.kvorum.proto.election.LeaderKey;
import io.kvorum.proto.election.LeaderRequest;
import io.kvorum.proto.election.ProclaimRequest;
import io.kvorum.proto.election.ResignRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseLeasesRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.proto.lock.UnlockRequest;
import java.util.concurrent.atomic.AtomicLong;

/// Drives the Lease, Lock and Election services for [LimitsIT]. Leaves as many leases as the
/// members accept.
final class LeaseLimits {
  /// What a lock's key adds to its name: a slash and a lease ID.
  private static final int LOCK_SUFFIX_BYTES = 17;

  private static final long LEASE = 1;

  private final LimitsClient client;

  LeaseLimits(LimitsClient client) {
    this.client = client;
  }

  void run() throws StatusException, InterruptedException {
    AtomicLong nextId = new AtomicLong(LEASE);
    inParallel(12, _ -> grantUntilRejected(nextId));
    burst(() -> leases().leaseLeases(LeaseLeasesRequest.getDefaultInstance()));
    var keepAlive = LeaseGrpc.newBlockingV2Stub(client.channel()).leaseKeepAlive();
    keepAlive.write(LeaseKeepAliveRequest.newBuilder().setID(LEASE).build());
    assertThat(keepAlive.read().getTTL()).isPositive();
    keepAlive.cancel("done", null);

    inParallel(client.longKeyCount(), this::lock);
    inspect();
    attempt(() -> locks().unlock(UnlockRequest.newBuilder().setKey(name("locks/", 0)).build()));
    elect();
    retry(this::revoke);
  }

  /// The lease is gone if an earlier attempt has lost its connection and taken effect.
  private boolean revoke() {
    try {
      return leases().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(LEASE).build()).hasHeader();
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.NOT_FOUND) {
        throw e;
      }
      return false;
    }
  }

  private LeaseGrpc.LeaseBlockingStub leases() {
    return LeaseGrpc.newBlockingStub(client.channel());
  }

  private LockGrpc.LockBlockingStub locks() {
    return LockGrpc.newBlockingStub(client.channel());
  }

  private ElectionGrpc.ElectionBlockingStub elections() {
    return ElectionGrpc.newBlockingStub(client.channel());
  }

  private void grantUntilRejected(AtomicLong nextId) {
    LeaseGrantRequest.Builder request = LeaseGrantRequest.newBuilder().setTTL(3_600);
    while (attempt(() -> leases().leaseGrant(request.setID(nextId.getAndIncrement()).build()))
        .isPresent()) {
      assertThat(nextId).hasValueLessThan(1_000_000);
    }
  }

  /// The transaction that takes a lock repeats its key several times.
  private ByteString name(String prefix, int index) {
    return padded(
        prefix, index, Math.min(client.maxKeyBytes(), MAX_PAYLOAD_BYTES / 6) - LOCK_SUFFIX_BYTES);
  }

  /// Attaches a lock and a key of the largest size to the lease.
  private void lock(int index) {
    LockRequest lock =
        LockRequest.newBuilder().setName(name("locks/", index)).setLease(LEASE).build();
    retry(() -> locks().lock(lock));
    if (lock.getName().size() + LOCK_SUFFIX_BYTES < client.maxKeyBytes()) {
      ByteString key = client.longKey("leased/", index);
      retry(() -> client.kv().put(PutRequest.newBuilder().setKey(key).setLease(LEASE).build()));
    }
  }

  private void inspect() {
    LeaseTimeToLiveRequest withKeys =
        LeaseTimeToLiveRequest.newBuilder().setID(LEASE).setKeys(true).build();
    burst(() -> leases().leaseTimeToLive(withKeys).getTTL());
    LeasesRequest all = LeasesRequest.newBuilder().setKeyLimit(Integer.MAX_VALUE).build();
    burst(() -> drain(AdminGrpc.newBlockingStub(client.channel()).leases(all)));
    burst(
        () -> AdminGrpc.newBlockingStub(client.channel()).locks(LocksRequest.getDefaultInstance()));
  }

  /// Elects a leader with a large value, while other candidates wait and clients observe it.
  private void elect() {
    ByteString name = bytes("election");
    ByteString value = padded("", 0, MAX_PAYLOAD_BYTES / 2);
    CampaignRequest campaign =
        CampaignRequest.newBuilder().setName(name).setLease(LEASE).setValue(value).build();
    LeaderKey leader = retry(() -> elections().campaign(campaign)).getLeader();
    LeaderRequest request = LeaderRequest.newBuilder().setName(name).build();
    try (Context.CancellableContext waiting = Context.current().withCancellation()) {
      for (int i = 1; i <= countToExceedHeap(value.size()); i++) {
        CampaignRequest rival = campaign.toBuilder().setLease(LEASE + i).build();
        waiting.run(() -> campaignAndObserve(rival, request));
      }
    }
    ProclaimRequest proclaim =
        ProclaimRequest.newBuilder()
            .setLeader(leader)
            .setValue(padded("", 1, MAX_PAYLOAD_BYTES))
            .build();
    retry(() -> elections().proclaim(proclaim));
    burst(() -> elections().leader(request));
    retry(() -> elections().resign(ResignRequest.newBuilder().setLeader(leader).build()));
  }

  /// Leaves both calls open, unless they are rejected.
  private void campaignAndObserve(CampaignRequest campaign, LeaderRequest observe) {
    ClientCall<CampaignRequest, CampaignResponse> call =
        client.channel().newCall(ElectionGrpc.getCampaignMethod(), CallOptions.DEFAULT);
    call.start(new ClientCall.Listener<>() {}, new Metadata());
    call.sendMessage(campaign);
    call.halfClose();
    attempt(() -> elections().observe(observe).next());
  }
}
