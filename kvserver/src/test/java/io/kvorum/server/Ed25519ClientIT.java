package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.RpcClient;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.transport.tls.TestCa;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The Java client retries the handshake that makes a member switch TLS engines (decision 14).
class Ed25519ClientIT {
  @Test
  void javaClient_onlyItsKeyIsEd25519_firstCallSucceeds(@TempDir Path directory) throws Exception {
    TestCa ca = new TestCa(directory.resolve("certificates"));
    TlsConfig.KeyPair runningMember = ca.issue("member", "127.0.0.1");
    TlsConfig.KeyPair own =
        ca.issue("client", new CertificateBuilder().algorithm(Algorithm.ed25519));
    EmbeddedMember member = EmbeddedMember.in(directory, "alone");
    String url = "https://127.0.0.1:" + member.clientPort();
    try (KvorumServer _ =
            member
                .builder(List.of(member))
                .set("listen-client-urls", url)
                .setAll(
                    TlsFlags.of(runningMember.certificate(), runningMember.key())
                        .withTrustedCa(ca.certificate())
                        .withClientCertAuth()
                        .forClients())
                .start();
        RpcClient client =
            RpcClient.builder(url)
                .callTimeout(Duration.ofMinutes(1))
                .trustedCertificates(ca.certificate())
                .certificate(own.certificate(), own.key())
                .build()) {
      assertThat(client.kv().get("key").join().getCount()).isZero();
    }
  }
}
