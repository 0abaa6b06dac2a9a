package io.kvorum.cli.server;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MemberAddRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.proto.etcd.SnapshotResponse;
import io.kvorum.proto.etcd.TxnRequest;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;

/// The client workload for [StartupTraining]. It runs in a separate process, which keeps the client
/// side of gRPC, HTTP and TLS out of the server's profile.
///
/// Most clients put and get small values. The others are [SyntheticController]s.
final class TrainingLoad {
  private static final long DURATION_NANOS = 5_000_000_000L;
  private static final int CONNECTIONS = 4;
  private static final int SMALL_CLIENTS_PER_CONNECTION = 10;
  private static final int OBJECT_CLIENTS_PER_CONNECTION = 6;
  private static final int KEYS_PER_CLIENT = 1000;
  private static final int VALUE_BYTES = 256;

  private static final long LEASE_ID = 1;
  private static final int ATTACHED_KEYS = 20_000;
  private static final int REVOKE_ITERATIONS = 3;
  private static final int PUTS_PER_TXN = 100;

  private TrainingLoad() {}

  /// Returns the command line that runs this workload against a member, then saves a backup and
  /// adds a learner.
  static List<String> command(String url, String httpsUrl, Path backup, String learnerPeerUrl) {
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-XX:TieredStopAtLevel=1",
        "-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider",
        "-cp",
        System.getProperty("java.class.path"),
        TrainingLoad.class.getName(),
        url,
        httpsUrl,
        backup.toString(),
        learnerPeerUrl);
  }

  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler(FatalErrorHandler.forProcess());
    String url = args[0];
    requestHttpEndpoints(url);
    trustAllCertificates();
    requestHttpEndpoints(args[1]);
    runClients(url);
    Channel channel = connect(url);
    compact(KVGrpc.newBlockingStub(channel));
    for (int i = 0; i < REVOKE_ITERATIONS; i++) {
      revoke(channel);
    }
    saveBackup(channel, Path.of(args[2]));
    MemberAddRequest learner =
        MemberAddRequest.newBuilder().addPeerURLs(args[3]).setIsLearner(true).build();
    var _ = ClusterGrpc.newBlockingStub(channel).memberAdd(learner);
  }

  private static Channel connect(String url) {
    return Grpc.newChannelBuilder(
            URI.create(url).getAuthority(), InsecureChannelCredentials.create())
        .maxInboundMessageSize(Integer.MAX_VALUE)
        .build();
  }

  private static void runClients(String url) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + DURATION_NANOS;
    List<Thread> clients = new ArrayList<>();
    for (int connection = 0; connection < CONNECTIONS; connection++) {
      Channel channel = connect(url);
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
      for (int client = 0; client < SMALL_CLIENTS_PER_CONNECTION; client++) {
        String prefix = "training/" + connection + "/" + client + "/";
        clients.add(Thread.startVirtualThread(() -> putAndGet(kv, prefix, deadlineNanos)));
      }
      String resource = "registry/" + connection + "/";
      new SyntheticController(channel, resource).watch();
      for (int client = 0; client < OBJECT_CLIENTS_PER_CONNECTION; client++) {
        var controller = new SyntheticController(channel, resource + client + "/");
        clients.add(Thread.startVirtualThread(() -> control(controller, deadlineNanos)));
      }
    }
    for (Thread client : clients) {
      client.join();
    }
  }

  private static void putAndGet(KVGrpc.KVBlockingStub kv, String prefix, long deadlineNanos) {
    for (int i = 0; System.nanoTime() < deadlineNanos; i++) {
      ByteString key = ByteString.copyFromUtf8(prefix + i % KEYS_PER_CLIENT);
      var _ =
          kv.put(
              PutRequest.newBuilder()
                  .setKey(key)
                  .setValue(SyntheticController.value(VALUE_BYTES))
                  .build());
      if (i % 4 == 0) {
        var _ = kv.range(RangeRequest.newBuilder().setKey(key).build());
      }
    }
  }

  private static void control(SyntheticController controller, long deadlineNanos) {
    while (System.nanoTime() < deadlineNanos) {
      controller.step();
    }
  }

  private static void compact(KVGrpc.KVBlockingStub kv) {
    RangeRequest get = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("any")).build();
    long revision = kv.range(get).getHeader().getRevision();
    var _ =
        kv.compact(
            CompactionRequest.newBuilder().setRevision(revision / 2).setPhysical(true).build());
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

  private static void saveBackup(Channel channel, Path file) throws IOException {
    try (OutputStream output = Files.newOutputStream(file)) {
      Iterator<SnapshotResponse> chunks =
          MaintenanceGrpc.newBlockingStub(channel).snapshot(SnapshotRequest.getDefaultInstance());
      while (chunks.hasNext()) {
        chunks.next().getBlob().writeTo(output);
      }
    }
  }

  private static void trustAllCertificates() throws GeneralSecurityException {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
    HttpsURLConnection.setDefaultSSLSocketFactory(context.getSocketFactory());
  }

  /// Sends a request to each HTTP endpoint.
  private static void requestHttpEndpoints(String url) throws IOException {
    for (String path : List.of("/health", "/readyz", "/version", "/metrics")) {
      var _ =
          ((HttpURLConnection) URI.create(url + path).toURL().openConnection()).getResponseCode();
    }
  }
}
