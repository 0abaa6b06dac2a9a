package io.kvorum.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.Client;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.cluster.PlainCluster.Member;
import io.kvorum.e2e.cluster.PlainCluster.Place;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Members that make their certificates themselves.
class AutoTlsTest {
  @TempDir private Path directory;

  @Test
  void membersWithAutoTls_talkToEachOther_andToClientsThatTrustTheirCertificates()
      throws Exception {
    List<Place> places =
        List.of(
            Place.of(directory, "n0", "https"),
            Place.of(directory, "n1", "https"),
            Place.of(directory, "n2", "https"));
    try (PlainCluster cluster =
        PlainCluster.start(
            ServerKind.KVORUM.command(),
            places,
            _ -> new String[] {"--auto-tls", "--peer-auto-tls"})) {
      for (Member member : cluster.members()) {
        try (Client client =
            Client.builder(member.place().clientUrl())
                .trustedAuthorities(
                    member.place().data().resolve("fixtures").resolve("client").resolve("cert.pem"))
                .build()) {
          client.kv().put(member.place().name(), "written").join();

          assertThat(client.kv().get(places.getFirst().name()).join().getCount()).isOne();
        }
      }
    }
  }
}
