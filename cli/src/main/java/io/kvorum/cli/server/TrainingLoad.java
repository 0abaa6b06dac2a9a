package io.kvorum.cli.server;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The client workload for [StartupTraining]: concurrent puts, reads and compare-and-swap
/// transactions, followed by revoking a lease with many keys. It runs in a separate process so that
/// client-side gRPC usage does not pollute the server's profile.
final class TrainingLoad {
  private static final long DURATION_NANOS = 5_000_000_000L;
  private static final int CONNECTIONS = 4;
  private static final int CLIENTS_PER_CONNECTION = 16;
  private static final int KEYS_PER_CLIENT = 1000;
  private static final int VALUE_BYTES = 256;
  private static final long LEASE_ID = 1;
  private static final int ATTACHED_KEYS = 20_000;
  private static final int REVOKE_ITERATIONS = 3;
  private static final int PUTS_PER_TXN = 100;

  private TrainingLoad() {}

  /// Returns the command line that runs this workload against the member at `authority`.
  static List<String> command(String authority) {
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-XX:TieredStopAtLevel=1",
        "-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider",
        "-cp",
        System.getProperty("java.class.path"),
        TrainingLoad.class.getName(),
        authority);
  }

  public static void main(String[] args) throws InterruptedException {
    Thread.setDefaultUncaughtExceptionHandler(FatalErrorHandler.forProcess());
    putAndGet(args[0]);
    ManagedChannel channel =
        Grpc.newChannelBuilder(args[0], InsecureChannelCredentials.create()).build();
    for (int i = 0; i < REVOKE_ITERATIONS; i++) {
      revoke(channel);
    }
  }

  private static void putAndGet(String authority) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + DURATION_NANOS;
    List<Thread> clients = new ArrayList<>();
    for (int connection = 0; connection < CONNECTIONS; connection++) {
      ManagedChannel channel =
          Grpc.newChannelBuilder(authority, InsecureChannelCredentials.create()).build();
      for (int client = 0; client < CLIENTS_PER_CONNECTION; client++) {
        String prefix = "training/" + connection + "/" + client + "/";
        clients.add(Thread.startVirtualThread(() -> runClient(channel, prefix, deadlineNanos)));
      }
    }
    for (Thread client : clients) {
      client.join();
    }
  }

  private static void runClient(Channel channel, String prefix, long deadlineNanos) {
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
    ByteString value = ByteString.copyFrom(new byte[VALUE_BYTES]);
    for (int i = 0; System.nanoTime() < deadlineNanos; i++) {
      ByteString key = ByteString.copyFromUtf8(prefix + i % KEYS_PER_CLIENT);
      PutRequest put = PutRequest.newBuilder().setKey(key).setValue(value).build();
      RangeRequest get = RangeRequest.newBuilder().setKey(key).build();
      var _ = kv.put(put);
      if (i % 4 == 0) {
        var _ = kv.range(get);
        var _ = kv.txn(putIfUnchanged(put, get, i));
      }
    }
  }

  private static TxnRequest putIfUnchanged(PutRequest put, RangeRequest get, long modRevision) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(put.getKey())
                .setTarget(Compare.CompareTarget.MOD)
                .setModRevision(modRevision))
        .addSuccess(RequestOp.newBuilder().setRequestPut(put))
        .addFailure(RequestOp.newBuilder().setRequestRange(get))
        .build();
  }

  private static void revoke(Channel channel) {
    LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(channel);
    var _ = leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE_ID).setTTL(60).build());
    for (int first = 0; first < ATTACHED_KEYS; first += PUTS_PER_TXN) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int key = first; key < first + PUTS_PER_TXN; key++) {
        ByteString name = ByteString.copyFromUtf8("attached/" + key);
        txn.addSuccess(
            RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(name).setLease(LEASE_ID)));
      }
      var _ = KVGrpc.newBlockingStub(channel).txn(txn.build());
    }
    var _ = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(LEASE_ID).build());
  }
}
