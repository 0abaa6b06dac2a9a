package io.kvorum.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.proto.election.CampaignRequest;
import io.kvorum.proto.election.CampaignResponse;
import io.kvorum.proto.election.ElectionGrpc;
import io.kvorum.proto.election.ElectionGrpc.ElectionBlockingStub;
import io.kvorum.proto.election.LeaderKey;
import io.kvorum.proto.election.LeaderRequest;
import io.kvorum.proto.election.LeaderResponse;
import io.kvorum.proto.election.ProclaimRequest;
import io.kvorum.proto.election.ResignRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.KVGrpc.KVBlockingStub;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseGrpc.LeaseBlockingStub;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockGrpc.LockBlockingStub;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.proto.lock.LockResponse;
import io.kvorum.proto.lock.UnlockRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Makes the same `Lock` and `Election` calls on etcd and Kvorum and compares all responses
/// (spec/api.md §3.8).
@Tag("full")
class LocksDifferentialIT {
  private static final long TIMEOUT_SECONDS = 60;
  private static final long UNKNOWN_LEASE = 99;

  /// The script's leases. etcd formats negative IDs in a special way.
  private static final long[] LEASES = {1, 2, 3, 4, -31};

  @BeforeEach
  void requireEtcd() {
    OptionalProgram.ETCD.require();
  }

  @Test
  void locks_acquiredAwaitedAndLost_matchEtcd() throws Exception {
    try (ServerPair pair = ServerPair.start()) {
      List<String> expected = locks(new Server(pair.reference().channel()));

      assertThat(locks(new Server(pair.subject().channel()))).isEqualTo(expected);
      assertThat(expected).contains("UNKNOWN: mutex: session is expired");
    }
  }

  private static List<String> locks(Server server) throws Exception {
    server.recordCall(() -> server.lock("a", 1));
    server.recordCall(() -> server.lock("a", UNKNOWN_LEASE));
    server.recordCall(() -> server.lock("", 1));
    server.recordCall(() -> server.lock("b", -31));
    server.recordCall(() -> server.unlock("missing"));
    server.recordCall(() -> server.unlock(""));

    CompletableFuture<String> second = server.later(() -> server.lock("a", 2));
    server.awaitKeys("a", 2);
    CompletableFuture<String> third = server.later(() -> server.lock("a", 3));
    server.awaitKeys("a", 3);
    server.recordCall(() -> server.unlock("a/1"));
    server.recorded(second);

    Context.CancellableContext cancellable = Context.current().withCancellation();
    Thread.startVirtualThread(
        cancellable.wrap(() -> {
          String _ = server.outcome(() -> server.lock("a", 4));
        }));
    server.awaitKeys("a", 3);
    cancellable.cancel(null);
    server.awaitKeys("a", 2);

    server.revoke(3);
    server.recordCall(() -> server.unlock("a/2"));
    server.recorded(third);
    server.awaitKeys("a", 0);
    return server.recorded;
  }

  /// Kvorum rewrites the key in this case, so the revisions differ (decision 15).
  @Test
  void calls_retriedWithSameLease_returnSameKeysAsEtcd() throws Exception {
    try (ServerPair pair = ServerPair.start()) {
      for (ServerDriver serverDriver : List.of(pair.reference(), pair.subject())) {
        Server server = new Server(serverDriver.channel());
        ByteString held = ((LockResponse) server.lock("a", 1)).getKey();
        LeaderKey won = server.campaign(1, "one").getLeader();

        assertThat(((LockResponse) server.lock("a", 1)).getKey()).isEqualTo(held);
        assertThat(server.campaign(1, "two").getLeader()).isEqualTo(won);
        assertThat(((LeaderResponse) server.leader()).getKv().getValue().toStringUtf8())
            .isEqualTo("two");
      }
    }
  }

  /// A request without a lease gets a new one.
  @Test
  void lockWithoutLease_acquired_getsLeaseWithSameTtl() throws Exception {
    try (ServerPair pair = ServerPair.start()) {
      for (ServerDriver serverDriver : List.of(pair.reference(), pair.subject())) {
        LockResponse held =
            LockGrpc.newBlockingStub(serverDriver.channel()).lock(LockRequest.getDefaultInstance());
        long lease = Long.parseLong(held.getKey().toStringUtf8().substring(1), 16);

        assertThat(
                LeaseGrpc.newBlockingStub(serverDriver.channel())
                    .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(lease).build())
                    .getGrantedTTL())
            .isEqualTo(60);
      }
    }
  }

  @Test
  void elections_wonObservedAndResigned_matchEtcd() throws Exception {
    try (ServerPair pair = ServerPair.start()) {
      List<String> expected = elections(new Server(pair.reference().channel()));

      assertThat(elections(new Server(pair.subject().channel()))).isEqualTo(expected);
      assertThat(expected)
          .contains("UNKNOWN: election: not leader", "UNKNOWN: election: no leader");
    }
  }

  private static List<String> elections(Server server) throws Exception {
    server.recordCall(server::leader);
    server.recordCall(() -> server.campaign(UNKNOWN_LEASE, "x"));
    BlockingQueue<String> observed = server.observe();
    LeaderKey first = server.campaign(1, "one").getLeader();
    server.recordObserved(observed);
    server.recordCall(server::leader);
    CompletableFuture<String> second = server.later(() -> server.campaign(2, "two"));
    server.awaitKeys("office", 2);
    server.recordCall(() -> server.proclaim(first, "still one"));
    server.recordObserved(observed);
    server.recordCall(() -> server.proclaim(first.toBuilder().setRev(1).build(), "wrong"));
    server.recordCall(() -> server.proclaim(first.toBuilder().clearKey().build(), "wrong"));
    server.recordCall(
        () -> server.proclaim(first.toBuilder().setLease(UNKNOWN_LEASE).build(), "wrong"));
    server.recordCall(() -> server.resign(first.toBuilder().setRev(1).build()));
    server.recordCall(() -> server.resign(first));
    server.recorded(second);
    server.recordObserved(observed);
    server.revoke(2);
    server.recordCall(server::leader);
    server.recordCall(() -> server.resign(first));
    server.recordCall(() -> server.campaign(3, "three"));
    server.recordObserved(observed);
    server.recordCall(() -> server.elections.proclaim(ProclaimRequest.getDefaultInstance()));
    server.recordCall(() -> server.elections.resign(ResignRequest.getDefaultInstance()));
    return server.recorded;
  }

  /// One of the two servers and the transcript of its responses.
  private static final class Server {
    private final Channel channel;
    private final KVBlockingStub kv;
    private final LeaseBlockingStub leases;
    private final LockBlockingStub locks;
    private final ElectionBlockingStub elections;
    private final ServerIdentity identity;
    private final List<String> recorded = new ArrayList<>();

    Server(Channel channel) {
      this.channel = channel;
      this.kv = KVGrpc.newBlockingStub(channel);
      this.leases = LeaseGrpc.newBlockingStub(channel);
      this.locks = LockGrpc.newBlockingStub(channel);
      this.elections = ElectionGrpc.newBlockingStub(channel);
      ResponseHeader header =
          kv.range(RangeRequest.newBuilder().setKey(Keys.MARKER).build()).getHeader();
      this.identity = new ServerIdentity(header.getClusterId(), header.getMemberId());
      for (long id : LEASES) {
        var _ = leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(600).build());
      }
    }

    private static ByteString bytes(String text) {
      return ByteString.copyFromUtf8(text);
    }

    Message lock(String name, long lease) {
      return locks.lock(LockRequest.newBuilder().setName(bytes(name)).setLease(lease).build());
    }

    Message unlock(String key) {
      return locks.unlock(UnlockRequest.newBuilder().setKey(bytes(key)).build());
    }

    CampaignResponse campaign(long lease, String value) {
      return elections.campaign(
          CampaignRequest.newBuilder()
              .setName(bytes("office"))
              .setLease(lease)
              .setValue(bytes(value))
              .build());
    }

    Message leader() {
      return elections.leader(LeaderRequest.newBuilder().setName(bytes("office")).build());
    }

    Message proclaim(LeaderKey leader, String value) {
      return elections.proclaim(
          ProclaimRequest.newBuilder().setLeader(leader).setValue(bytes(value)).build());
    }

    Message resign(LeaderKey leader) {
      return elections.resign(ResignRequest.newBuilder().setLeader(leader).build());
    }

    void revoke(long lease) {
      var _ = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
    }

    /// Returns the response without the fields that differ between correct servers.
    String outcome(Supplier<? extends Message> call) {
      try {
        return identity.masked(call.get()).toString();
      } catch (StatusRuntimeException e) {
        return e.getStatus().getCode() + ": " + e.getStatus().getDescription();
      }
    }

    void recordCall(Supplier<? extends Message> call) {
      recorded.add(outcome(call));
    }

    CompletableFuture<String> later(Supplier<? extends Message> call) {
      return CompletableFuture.supplyAsync(() -> outcome(call), Thread::startVirtualThread);
    }

    void recorded(CompletableFuture<String> outcome) throws Exception {
      recorded.add(outcome.get(TIMEOUT_SECONDS, TimeUnit.SECONDS));
    }

    BlockingQueue<String> observe() {
      BlockingQueue<String> observed = new LinkedBlockingQueue<>();
      ElectionGrpc.newStub(channel)
          .observe(
              LeaderRequest.newBuilder().setName(bytes("office")).build(),
              new StreamObserver<>() {
                @Override
                public void onNext(LeaderResponse response) {
                  observed.add(identity.masked(response).toString());
                }

                @Override
                public void onError(Throwable failure) {
                  observed.add(failure.toString());
                }

                @Override
                public void onCompleted() {
                  observed.add("end");
                }
              });
      return observed;
    }

    void recordObserved(BlockingQueue<String> observed) throws InterruptedException {
      recorded.add("observed " + observed.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS));
    }

    /// Waits until the queue for a name has this many keys.
    void awaitKeys(String name, long count) throws InterruptedException {
      RangeRequest queue =
          RangeRequest.newBuilder()
              .setKey(bytes(name + "/"))
              .setRangeEnd(bytes(name + "0"))
              .setCountOnly(true)
              .build();
      long startNanos = System.nanoTime();
      while (kv.range(queue).getCount() != count) {
        assertThat(System.nanoTime() - startNanos)
            .isLessThan(TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS));
        TimeUnit.MILLISECONDS.sleep(5);
      }
    }
  }
}
