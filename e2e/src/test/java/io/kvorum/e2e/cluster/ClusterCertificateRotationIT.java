package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.kvorum.e2e.CertificateFiles;
import io.kvorum.e2e.CertificateFiles.RotationMode;
import io.kvorum.e2e.LogAssertions;
import io.kvorum.e2e.TestCertificateAuthority;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Rotates the certificate files of a running cluster and its clients. `-Dkvorum.renewal.rounds`
/// sets the number of rotations.
@Tag("full")
class ClusterCertificateRotationIT {
  private static final int ROUNDS = Integer.getInteger("kvorum.renewal.rounds", 2);
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final String RELOADED_LOG_LINE =
      "\"msg\":\"reloaded certificates\",\"endpoint\":\"";
  private static final String RELOAD_FAILED_LOG_LINE =
      "\"msg\":\"failed to reload certificates; keeping the previous ones\"";

  @TempDir private Path directory;

  private final List<CertificateFiles> memberFiles = new ArrayList<>();
  private CertificateFiles clientFiles;
  private Cluster cluster;
  private ShortLivedClients clients;
  private TestCertificateAuthority ca = new TestCertificateAuthority("authority 0");

  @BeforeEach
  void start() throws IOException {
    cluster = Cluster.builder(directory).stableLeader().tls().build();
    for (ClusterMember member : cluster.members()) {
      CertificateFiles files =
          new CertificateFiles(
              member.directory().resolve("certificates"),
              memberFiles.isEmpty() ? RotationMode.PER_FILE : RotationMode.ATOMIC,
              ca.issue("member", "127.0.0.1"),
              ca);
      memberFiles.add(files);
      member.addFlags(files.flags());
      member.addFlags(files.revocationFlags());
    }
    cluster.start();
    clientFiles = ca.issueTo(directory.resolve("clients"), "client");
    clients = new ShortLivedClients(cluster.endpoints(), clientFiles.credentials());
  }

  @AfterEach
  void stop() {
    if (clients != null) {
      clients.close();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  /// Rotates the CA as an operator would: trust both CAs, switch to new certificates, and then drop
  /// the old CA. The last step closes the peer connections, so a forwarded write may time out and
  /// need a retry. No valid client loses its connection or reads a stale value.
  @Test
  void clusterUnderLoad_caRotated_disconnectsOnlyRevokedClients() throws Exception {
    Duration slowest = Duration.ZERO;
    for (int round = 1; round <= ROUNDS; round++) {
      TestCertificateAuthority old = ca;
      TestCertificateAuthority next = new TestCertificateAuthority("authority " + round);
      change(files -> files.trust(old, next));
      change(files -> files.setCertificate(next.issue("new", "127.0.0.1")));
      change(files -> files.trust(next));
      ca = next;
      if (round == 1) {
        corruptCrl();
      }
      Duration disconnectTime = revokeOneClient(directory.resolve("revoked-" + round));
      slowest = disconnectTime.compareTo(slowest) > 0 ? disconnectTime : slowest;
    }

    System.out.printf(
        "%s in %d rounds; revoked ones were closed after %d ms at most%n",
        clients.finish(), ROUNDS, slowest.toMillis());
    for (ClusterMember member : cluster.members()) {
      LogAssertions.assertNoJavaInternals(member.logFile());
      assertThat(member.countLogLines("connection to peer closed")).isPositive();
    }
  }

  private interface Change {
    void applyTo(CertificateFiles files) throws IOException;
  }

  /// Updates the members' files, then the clients'.
  private void change(Change change) throws Exception {
    changeMembers(change);
    change.applyTo(clientFiles);
    clients.switchCredentials(clientFiles.credentials());
  }

  /// Updates the members' files and waits until all members have reloaded them.
  private void changeMembers(Change change) throws Exception {
    List<Long> before = new ArrayList<>();
    for (ClusterMember member : cluster.members()) {
      before.add(reloadCount(member));
    }
    for (CertificateFiles files : memberFiles) {
      change.applyTo(files);
    }
    for (int i = 0; i < before.size(); i++) {
      ClusterMember member = cluster.member(i);
      long both = before.get(i) + 2;
      await(member.name() + " uses the new files").until(() -> reloadCount(member) >= both);
    }
  }

  /// Returns the number of reloads on the member's client and peer listeners.
  private static long reloadCount(ClusterMember member) throws IOException {
    return member.countLogLines(RELOADED_LOG_LINE);
  }

  /// Corrupts a CRL. The next update repairs it.
  private void corruptCrl() throws Exception {
    ClusterMember member = cluster.member(0);

    memberFiles.getFirst().setCrl("no list".getBytes(US_ASCII));

    await("both sides report the broken file")
        .until(() -> member.countLogLines(RELOAD_FAILED_LOG_LINE) == 2);
    assertThat(member.process().get("/metrics"))
        .contains(
            "kvorum_certificate_files_unusable{endpoint=\"client\"} 1",
            "kvorum_certificate_files_unusable{endpoint=\"peer\"} 1");
    clients.switchCredentials(clientFiles.credentials());
  }

  /// Revokes the certificate of a client connected to all members, and returns how long it took for
  /// all of them to disconnect it.
  private Duration revokeOneClient(Path certDir) throws Exception {
    X509Bundle revoked = ca.issue("revoked");
    CertificateFiles files = new CertificateFiles(certDir, RotationMode.PER_FILE, revoked, ca);
    List<Watch> watches = new ArrayList<>();
    for (ClusterMember member : cluster.members()) {
      ManagedChannel channel =
          Grpc.newChannelBuilder(member.endpoint(), files.credentials()).build();
      watches.add(new Watch(channel));
    }
    for (Watch watch : watches) {
      watch.created.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
    long startNanos = System.nanoTime();

    changeMembers(own -> own.setCrl(ca.revoke(revoked)));

    long endNanos = startNanos;
    for (Watch watch : watches) {
      endNanos = Math.max(endNanos, watch.endNanos.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
      watch.channel.shutdownNow();
    }
    return Duration.ofNanos(endNanos - startNanos);
  }

  /// A watch that holds a connection open and detects when it closes.
  private static final class Watch implements StreamObserver<WatchResponse> {
    final ManagedChannel channel;
    final CompletableFuture<WatchResponse> created = new CompletableFuture<>();
    final CompletableFuture<Long> endNanos = new CompletableFuture<>();

    Watch(ManagedChannel channel) {
      this.channel = channel;
      WatchGrpc.newStub(channel)
          .watch(this)
          .onNext(
              WatchRequest.newBuilder()
                  .setCreateRequest(WatchCreateRequest.getDefaultInstance())
                  .build());
    }

    @Override
    public void onNext(WatchResponse response) {
      created.complete(response);
    }

    @Override
    public void onError(Throwable error) {
      created.completeExceptionally(error);
      endNanos.complete(System.nanoTime());
    }

    @Override
    public void onCompleted() {
      endNanos.complete(System.nanoTime());
    }
  }
}
