package io.kvorum.e2e.cluster;

import static io.kvorum.common.PortReservations.loopbackPort;
import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.CertificateFiles;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.TestCertificateAuthority;
import io.kvorum.embedded.DurableMember;
import io.kvorum.embedded.EmbeddedException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Forms clusters of an embedded member and a standalone one.
@Tag("full")
class EmbeddedMemberIT {
  @TempDir private Path directory;

  private DurableMember.Builder embedded(String scheme) {
    return DurableMember.builder()
        .name("embedded")
        .dataDirectory(directory.resolve("embedded"))
        .peerUrl(URI.create(scheme + "://127.0.0.1:0"));
  }

  private static void awaitKey(RpcClient client, String key) {
    await("the key").ignoreExceptions().until(() -> client.kv().get(key).join().getCount() == 1);
  }

  @Test
  void standaloneMemberWithMutualTls_joinedByEmbeddedMember_replicatesAcrossItsRestart()
      throws IOException {
    CertificateFiles files =
        new TestCertificateAuthority("ca").issueTo(directory.resolve("tls"), "member", "127.0.0.1");
    try (ServerProcess standalone = ServerProcess.withTls(directory, files, List.of())) {
      URI standaloneUrl = URI.create("https://" + standalone.endpoint());
      try (RpcClient client = connect(standaloneUrl, files)) {
        client.kv().put("key", "value").join();
      }
      DurableMember.Builder builder =
          embedded("https")
              .peerUrl(URI.create("https://127.0.0.1:" + loopbackPort()))
              .tls(files.certificate(), files.key(), files.trustedCas())
              .join(standaloneUrl);

      try (DurableMember joined = builder.start()) {
        joined.becomeLeader();
      }

      try (DurableMember resumed = builder.start();
          RpcClient client = connect(resumed.endpoint(), files)) {
        awaitKey(client, "key");
        assertThat(client.members().list().join().getMembersList())
            .hasSize(2)
            .noneMatch(member -> member.getIsLearner());
      }
    }
  }

  @Test
  void directoryOfStandaloneMember_usedByEmbeddedMember_startFails() throws IOException {
    try (ServerProcess standalone = ServerProcess.kvorum(directory)) {
      DurableMember.Builder builder =
          embedded("http").dataDirectory(directory.resolve("default.etcd"));

      assertThatExceptionOfType(EmbeddedException.class)
          .isThrownBy(builder::start)
          .withMessageContaining("data directory is in use by another process");

      standalone.awaitHealthy();
    }
  }

  private static RpcClient connect(URI url, CertificateFiles files) {
    return RpcClient.builder(url.toString())
        .trustedCertificates(files.trustedCas())
        .certificate(files.certificate(), files.key())
        .build();
  }

  @Test
  void embeddedMember_joinedByStandaloneMember_replicatesToIt() throws IOException {
    int port = loopbackPort();
    String peerUrl = "http://127.0.0.1:" + loopbackPort();
    try (DurableMember member = embedded("http").start();
        RpcClient client = RpcClient.of(member.endpoint().toString())) {
      client.kv().put("key", "value").join();
      List<String> flags =
          List.of(
              "--name=standalone",
              "--data-dir=" + directory.resolve("standalone"),
              "--listen-client-urls=http://127.0.0.1:" + port,
              "--advertise-client-urls=http://127.0.0.1:" + port,
              "--listen-peer-urls=" + peerUrl,
              "--initial-advertise-peer-urls=" + peerUrl,
              "--join=" + member.endpoint());

      try (ServerProcess standalone =
              ServerProcess.spawn(ServerKind.KVORUM, directory, Map.of(), port, flags);
          RpcClient other = RpcClient.of(standalone.endpoint())) {
        standalone.awaitHealthy();

        awaitKey(other, "key"); // a learner would reject this read
      }
    }
  }
}
