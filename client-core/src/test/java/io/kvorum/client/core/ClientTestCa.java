package io.kvorum.client.core;

import io.grpc.ServerCredentials;
import io.grpc.TlsServerCredentials;
import io.grpc.TlsServerCredentials.ClientAuth;
import io.grpc.util.AdvancedTlsX509KeyManager;
import io.grpc.util.AdvancedTlsX509TrustManager;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;

/// A CA that issues test certificates.
final class ClientTestCa {
  private final X509Bundle root;

  ClientTestCa(String name) throws Exception {
    root =
        new CertificateBuilder()
            .subject("CN=" + name)
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
  }

  /// Issues a client and server certificate for the loopback interface.
  X509Bundle issue() throws Exception {
    return issue(new CertificateBuilder().addSanIpAddress("127.0.0.1"));
  }

  X509Bundle issue(CertificateBuilder template) throws Exception {
    return template.subject("CN=a").buildIssuedBy(root);
  }

  void writeTo(Path file) throws IOException {
    Files.writeString(file, root.getCertificatePEM());
  }

  /// A server's key manager and trust manager. Both can be updated at runtime.
  record ServerTls(AdvancedTlsX509KeyManager keys, AdvancedTlsX509TrustManager trustManager) {
    static ServerTls of(X509Bundle identity, ClientTestCa trusted) throws Exception {
      ServerTls side =
          new ServerTls(
              new AdvancedTlsX509KeyManager(), AdvancedTlsX509TrustManager.newBuilder().build());
      side.update(identity, trusted);
      return side;
    }

    void update(X509Bundle identity, ClientTestCa trusted)
        throws IOException, GeneralSecurityException {
      keys.updateIdentityCredentials(
          identity.getCertificatePath(), identity.getKeyPair().getPrivate());
      trustManager.updateTrustCredentials(new X509Certificate[] {trusted.root.getCertificate()});
    }

    ServerCredentials credentials(ClientAuth demand) {
      return TlsServerCredentials.newBuilder()
          .keyManager(keys)
          .trustManager(trustManager)
          .clientAuth(demand)
          .build();
    }
  }
}
