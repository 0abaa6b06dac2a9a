package io.kvorum.cli.warmup;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.proto.lock.UnlockRequest;

/// A client that behaves like an application's replica. It puts and gets small values, keeps a
/// lease alive, and competes for a lock. Not thread-safe.
final class SyntheticService {
  private static final int VALUE_BYTES = 256;
  private static final int KEYS = 50;
  private static final int STEPS_PER_LEASE = 20;
  private static final int TTL_SECONDS = 60;
  private static final ByteString LOCK_NAME = ByteString.copyFromUtf8("lock");

  private final KVGrpc.KVBlockingStub kv;
  private final LeaseGrpc.LeaseBlockingStub leases;
  private final LockGrpc.LockBlockingStub locks;
  private final ClientCall<LeaseKeepAliveRequest, ?> keepAlives;
  private final String prefix;
  private long lease;
  private int steps;

  SyntheticService(Channel channel, String prefix) {
    this.kv = KVGrpc.newBlockingStub(channel);
    this.leases = LeaseGrpc.newBlockingStub(channel);
    this.locks = LockGrpc.newBlockingStub(channel);
    this.keepAlives = SyntheticController.openStream(channel, LeaseGrpc.getLeaseKeepAliveMethod());
    this.prefix = prefix;
  }

  void step() {
    if (steps % STEPS_PER_LEASE == 0) {
      replaceLease();
      ByteString held =
          locks.lock(LockRequest.newBuilder().setName(LOCK_NAME).setLease(lease).build()).getKey();
      var _ = locks.unlock(UnlockRequest.newBuilder().setKey(held).build());
    }
    ByteString key = ByteString.copyFromUtf8(prefix + steps % KEYS);
    PutRequest.Builder put =
        PutRequest.newBuilder().setKey(key).setValue(SyntheticController.value(VALUE_BYTES));
    var _ = kv.put(put.setLease(steps % 2 == 0 ? lease : 0).build());
    var _ = kv.range(RangeRequest.newBuilder().setKey(key).setSerializable(steps % 4 == 0).build());
    keepAlives.sendMessage(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    steps++;
  }

  private void replaceLease() {
    if (lease != 0) {
      var _ = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
    }
    lease = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build()).getID();
  }
}
