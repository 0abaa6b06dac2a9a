package io.kvorum.e2e.restore;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import io.kvorum.e2e.Values;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/// Fills a server with a random history: puts, deletes, nested transactions, leases, compactions,
/// users and roles.
final class RandomChanges {
  private static final int KEYS = 2000;
  private static final int LEASES = 40;
  private static final int IN_FLIGHT = 64;

  private final SplittableRandom random;
  private final Channel channel;
  private long compacted = -1;
  private int firstLease = 1; // earlier leases are revoked

  RandomChanges(Channel channel, long seed) {
    this.channel = channel;
    this.random = new SplittableRandom(seed);
  }

  /// Returns the latest compacted revision.
  long compacted() {
    return compacted;
  }

  static ByteString key(int number) {
    return ByteString.copyFromUtf8("key/" + number);
  }

  ByteString anyKey() {
    return key(random.nextInt(KEYS));
  }

  /// Applies this many changes, a few of which are no-ops.
  void apply(int changes) throws Exception {
    addUsers();
    for (int i = 1; i <= LEASES; i++) {
      grant(i);
    }
    Deque<Future<TxnResponse>> pending = new ArrayDeque<>();
    for (int i = 1; i <= changes; i++) {
      pending.add(send(TxnRequest.newBuilder().addAllSuccess(operations(2)).build()));
      if (pending.size() == IN_FLIGHT) {
        pending.remove().get();
      }
      if (i % (changes / 4) == 0) {
        long currentRevision = awaitAll(pending);
        compact(currentRevision - random.nextLong(Math.min(currentRevision / 2, 2000)));
        revoke(firstLease++);
      }
    }
    awaitAll(pending);
  }

  private Future<TxnResponse> send(TxnRequest request) {
    CompletableFuture<TxnResponse> future = new CompletableFuture<>();
    KVGrpc.newStub(channel)
        .txn(
            request,
            new StreamObserver<>() {
              @Override
              public void onNext(TxnResponse response) {
                future.complete(response);
              }

              @Override
              public void onError(Throwable failure) {
                future.completeExceptionally(failure);
              }

              @Override
              public void onCompleted() {}
            });
    return future;
  }

  private static long awaitAll(Deque<Future<TxnResponse>> pending) throws Exception {
    long currentRevision = 1;
    while (!pending.isEmpty()) {
      currentRevision = Math.max(currentRevision, pending.remove().get().getHeader().getRevision());
    }
    return currentRevision;
  }

  /// Returns operations on distinct keys, as etcd requires.
  private Iterable<RequestOp> operations(int depth) {
    int first = random.nextInt(KEYS - 8);
    Deque<RequestOp> operations = new ArrayDeque<>();
    int count = random.nextInt(6) == 0 ? 4 : 1;
    for (int i = 0; i < count; i++) {
      operations.add(operation(key(first + i)));
    }
    if (depth > 0 && random.nextInt(20) == 0) {
      TxnRequest inner = TxnRequest.newBuilder().addSuccess(operation(key(first + count))).build();
      operations.add(RequestOp.newBuilder().setRequestTxn(inner).build());
    }
    return operations;
  }

  private RequestOp operation(ByteString key) {
    if (random.nextInt(4) == 0) {
      return RequestOp.newBuilder()
          .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
          .build();
    }
    PutRequest.Builder put = PutRequest.newBuilder().setKey(key);
    put.setValue(Values.random(random));
    put.setLease(random.nextInt(5) == 0 ? random.nextInt(firstLease, LEASES + 1) : 0);
    return RequestOp.newBuilder().setRequestPut(put).build();
  }

  private void grant(long id) {
    var _ =
        LeaseGrpc.newBlockingStub(channel)
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(3600 + id).build());
  }

  private void revoke(long id) {
    var _ =
        LeaseGrpc.newBlockingStub(channel)
            .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build());
  }

  private void compact(long revision) {
    if (revision > compacted) {
      var _ =
          KVGrpc.newBlockingStub(channel)
              .compact(CompactionRequest.newBuilder().setRevision(revision).build());
      compacted = revision;
    }
  }

  private void addUsers() {
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(channel);
    for (String name : new String[] {"reader", "writer"}) {
      var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword("x").build());
      var _ =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
  }
}
