package io.kvorum.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.RpcClient;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests members that generate self-signed certificates.
@Tag("full")
class AutoTlsIT {
  @TempDir private Path directory;

  @Test
  void membersWithAutoTls_talkToEachOther_andToClientsThatTrustTheirCertificates()
      throws Exception {
    try (Cluster cluster =
        Cluster.builder(directory)
            .stableLeader()
            .tls()
            .flags("--auto-tls", "--peer-auto-tls")
            .start()) {
      for (ClusterMember member : cluster.members()) {
        try (RpcClient client =
            RpcClient.builder(member.clientUrl())
                .trustedCertificates(
                    member
                        .dataDirectory()
                        .resolve("fixtures")
                        .resolve("client")
                        .resolve("cert.pem"))
                .build()) {
          client.kv().put(member.name(), "written").join();

          assertThat(client.kv().get(cluster.member(0).name()).join().getCount()).isOne();
        }
      }
    }
  }
}
