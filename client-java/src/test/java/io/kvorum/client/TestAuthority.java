package io.kvorum.client;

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
final class TestAuthority {
  private final X509Bundle root;

  TestAuthority(String name) throws Exception {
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

  X509Bundle issue(CertificateBuilder wanted) throws Exception {
    return wanted.subject("CN=a").buildIssuedBy(root);
  }

  void writeTo(Path file) throws IOException {
    Files.writeString(file, root.getCertificatePEM());
  }

  /// A server's key manager and trust manager. Both can be updated at runtime.
  record ServerSide(AdvancedTlsX509KeyManager keys, AdvancedTlsX509TrustManager authorities) {
    static ServerSide of(X509Bundle own, TestAuthority trusted) throws Exception {
      ServerSide side =
          new ServerSide(
              new AdvancedTlsX509KeyManager(), AdvancedTlsX509TrustManager.newBuilder().build());
      side.change(own, trusted);
      return side;
    }

    void change(X509Bundle own, TestAuthority trusted)
        throws IOException, GeneralSecurityException {
      keys.updateIdentityCredentials(own.getCertificatePath(), own.getKeyPair().getPrivate());
      authorities.updateTrustCredentials(new X509Certificate[] {trusted.root.getCertificate()});
    }

    ServerCredentials credentials(ClientAuth demand) {
      return TlsServerCredentials.newBuilder()
          .keyManager(keys)
          .trustManager(authorities)
          .clientAuth(demand)
          .build();
    }
  }
}
