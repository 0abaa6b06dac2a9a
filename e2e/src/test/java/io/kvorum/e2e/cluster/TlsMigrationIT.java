package io.kvorum.e2e.cluster;

import static io.kvorum.common.PortReservations.loopbackPort;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.CertificateFiles;
import io.kvorum.e2e.TestCertificateAuthority;
import io.kvorum.proto.etcd.MemberUpdateRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Enables client and peer TLS in a running cluster, one member at a time.
@Tag("full")
class TlsMigrationIT {
  private static final int CLIENTS = 2;

  @TempDir private Path directory;

  /// A member and its TLS ports.
  private record TlsMember(
      ClusterMember member, CertificateFiles files, int clientPort, int peerPort) {
    String clientUrl() {
      return "https://127.0.0.1:" + clientPort;
    }

    String peerUrl() {
      return "https://127.0.0.1:" + peerPort;
    }

    /// Restarts the member with these listen URLs.
    void listenOn(List<String> clientUrls, List<String> peerUrls) throws IOException {
      int _ = member.process().terminate();
      List<String> flags = new ArrayList<>(files.flags());
      flags.add("--listen-client-urls=" + String.join(",", clientUrls));
      flags.add("--advertise-client-urls=" + String.join(",", clientUrls));
      flags.add("--listen-peer-urls=" + String.join(",", peerUrls));
      flags.add("--listen-metrics-urls=http://127.0.0.1:" + loopbackPort());
      member.restart(flags.toArray(String[]::new));
    }
  }

  @Test
  void plaintextCluster_rollingMigrationUnderLoad_failsNoRequest() throws Exception {
    TestCertificateAuthority ca = new TestCertificateAuthority("authority");
    CertificateFiles user = ca.issueTo(directory.resolve("user"), "user");
    try (Cluster cluster = Cluster.start(directory)) {
      List<TlsMember> members = new ArrayList<>();
      for (ClusterMember member : cluster.members()) {
        Path files = member.directory().resolve("certificates");
        members.add(
            new TlsMember(
                member,
                ca.issueTo(files, member.name(), "127.0.0.1"),
                loopbackPort(),
                loopbackPort()));
      }
      try (SteadyLoad load = SteadyLoad.with(clients(members, user))) {
        for (TlsMember each : members) {
          each.listenOn(
              List.of(each.member().clientUrl(), each.clientUrl()),
              List.of(each.member().peerUrl(), each.peerUrl()));
          load.awaitMoreWrites();
        }
        for (TlsMember each : members) {
          advertise(each);
          load.awaitMoreWrites();
        }
        for (TlsMember each : members) {
          each.listenOn(List.of(each.clientUrl()), List.of(each.peerUrl()));
          load.awaitMoreWrites();
        }
        load.finish();
      }
    }
  }

  /// Returns clients that prefer different members and know both URLs of every member.
  private static List<RpcClient> clients(List<TlsMember> members, CertificateFiles user) {
    List<RpcClient> clients = new ArrayList<>();
    for (int first = 0; first < CLIENTS; first++) {
      List<TlsMember> order = new ArrayList<>(members);
      Collections.rotate(order, -first);
      List<String> urls = new ArrayList<>();
      for (TlsMember each : order) {
        urls.add(each.member().clientUrl());
        urls.add(each.clientUrl());
      }
      clients.add(
          RpcClient.builder(urls.toArray(String[]::new))
              .callTimeout(SteadyLoad.TIMEOUT)
              .trustedCertificates(user.trustedCas())
              .certificate(user.certificate(), user.key())
              .build());
    }
    return clients;
  }

  /// Updates the member's peer URL to its TLS URL.
  private static void advertise(TlsMember each) {
    long id = each.member().id();
    assertThat(
            each.member()
                .cluster()
                .memberUpdate(
                    MemberUpdateRequest.newBuilder().setID(id).addPeerURLs(each.peerUrl()).build())
                .getMembersList())
        .anySatisfy(member -> assertThat(member.getPeerURLsList()).containsExactly(each.peerUrl()));
  }
}
