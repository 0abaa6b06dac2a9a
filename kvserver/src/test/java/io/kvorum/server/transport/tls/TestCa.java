package io.kvorum.server.transport.tls;

import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/// A throwaway CA that writes PEM files.
public final class TestCa {
  private final Path directory;
  private final X509Bundle root;
  private final Engine engine;

  /// The TLS providers, each with a curve whose keys select it.
  public enum Engine {
    BORING_SSL("secp256r1"),
    JDK("secp521r1");

    private final String curve;

    Engine(String curve) {
      this.curve = curve;
    }
  }

  public TestCa(Path directory) throws Exception {
    this(directory, Engine.BORING_SSL);
  }

  /// @param engine the TLS provider that certificates issued by this CA select
  public TestCa(Path directory, Engine engine) throws Exception {
    this.engine = engine;
    this.directory = Files.createDirectories(directory);
    this.root =
        new CertificateBuilder()
            .subject("CN=test authority")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    Files.writeString(certificate(), root.getCertificatePEM());
  }

  /// Returns the path of the CA certificate.
  public Path certificate() {
    return directory.resolve("authority.pem");
  }

  /// Issues a certificate.
  ///
  /// @param hosts the names and addresses for which it is valid
  public TlsConfig.KeyPair issue(String commonName, String... hosts) throws Exception {
    return write(commonName, issueInMemory(commonName, hosts));
  }

  /// Issues a certificate with the key type and the extensions of `template`.
  public TlsConfig.KeyPair issue(String commonName, CertificateBuilder template) throws Exception {
    return write(commonName, template.subject("CN=" + commonName).buildIssuedBy(root));
  }

  private TlsConfig.KeyPair write(String commonName, X509Bundle issued) throws Exception {
    Path certificate = directory.resolve(commonName + ".pem");
    Path key = directory.resolve(commonName + "-key.pem");
    Files.writeString(certificate, issued.getCertificatePathPEM());
    Files.writeString(key, issued.getPrivateKeyPEM());
    return new TlsConfig.KeyPair(certificate, key);
  }

  /// Issues a certificate without writing it.
  public X509Bundle issueInMemory(String commonName, String... hosts) throws Exception {
    KeyPairGenerator keys = KeyPairGenerator.getInstance("EC");
    keys.initialize(new ECGenParameterSpec(engine.curve));
    CertificateBuilder builder =
        new CertificateBuilder()
            .keyPair(keys.generateKeyPair())
            .subject("CN=" + commonName)
            .addExtendedKeyUsageServerAuth()
            .addExtendedKeyUsageClientAuth();
    if (hosts.length > 0) {
      // The builder's own methods reject names with underscores.
      GeneralName[] names =
          Stream.of(hosts).map(TestCa::alternativeName).toArray(GeneralName[]::new);
      builder.addExtensionOctetString(
          Extension.subjectAlternativeName.getId(), false, new GeneralNames(names).getEncoded());
    }
    return builder.buildIssuedBy(root);
  }

  private static GeneralName alternativeName(String host) {
    try {
      return new GeneralName(GeneralName.iPAddress, InetAddress.ofLiteral(host).getHostAddress());
    } catch (IllegalArgumentException _) {
      return new GeneralName(GeneralName.dNSName, host);
    }
  }

  /// Returns a client context that presents a certificate and trusts this CA.
  public SSLContext clientContext(String commonName) throws Exception {
    return clientContext(issueInMemory(commonName));
  }

  /// Like [#clientContext(String)], with a certificate that is valid until `expiry`.
  SSLContext clientContext(String commonName, Instant expiry) throws Exception {
    return clientContext(
        new CertificateBuilder().subject("CN=" + commonName).notAfter(expiry).buildIssuedBy(root));
  }

  private SSLContext clientContext(X509Bundle presented) throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        presented.toKeyManagerFactory().getKeyManagers(),
        root.toTrustManagerFactory().getTrustManagers(),
        null);
    return context;
  }

  /// Writes a CRL that revokes the given certificates.
  void revoke(Path crlFile, X509Bundle... revoked) throws Exception {
    Files.write(crlFile, crl(root, revoked));
  }

  /// Returns a CRL in DER format.
  @SuppressWarnings("JavaUtilDate") // the builder takes no other type
  static byte[] crl(X509Bundle issuer, X509Bundle... revoked) throws Exception {
    X509v2CRLBuilder entries = new X509v2CRLBuilder(new X500Name("CN=test authority"), new Date());
    for (X509Bundle one : revoked) {
      entries.addCRLEntry(
          one.getCertificate().getSerialNumber(), new Date(), CRLReason.keyCompromise);
    }
    ContentSigner signer =
        new JcaContentSignerBuilder("SHA256withECDSA").build(issuer.getKeyPair().getPrivate());
    return entries.build(signer).getEncoded();
  }

  /// Returns a member configuration that presents the certificate and requires one issued by this
  /// CA.
  public TlsConfig tlsConfig(TlsConfig.KeyPair presented, boolean verifyAddresses) {
    return new TlsConfig(
        Optional.of(presented),
        Optional.of(presented),
        Optional.empty(),
        new TlsConfig.Trust(
            Optional.of(certificate()),
            true,
            Optional.empty(),
            List.of(),
            List.of(),
            verifyAddresses),
        new TlsConfig.Protocols(List.of("TLSv1.2", "TLSv1.3"), List.of()));
  }
}
