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
import java.util.Iterator;
import java.util.List;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;

/// The calls of [StartupTraining] that a warm-up does not make: those of operators and their tools.
/// They come from a separate process, which keeps the client side of gRPC, HTTP and TLS out of the
/// server's profile.
final class TrainingLoad {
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
    Channel channel = connect(url);
    for (int i = 0; i < REVOKE_ITERATIONS; i++) {
      revoke(channel);
    }
    compact(KVGrpc.newBlockingStub(channel));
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
