package io.kvorum.e2e;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/// A certificate authority (CA) that issues server and client certificates and certificate
/// revocation lists (CRLs). [CertificateFiles] writes them to disk.
public final class TestCertificateAuthority {
  /// Certificates are valid for this long both before and after issuance, because tests shift the
  /// clock.
  private static final Duration VALIDITY = Duration.ofDays(30);

  private static final String IP_ADDRESS = "[0-9.]+|.*:.*";

  private final X509Bundle root;

  /// Creates a CA with a new key.
  ///
  /// @param name the CA's common name, which must be unique among CAs that are trusted together
  public TestCertificateAuthority(String name) {
    root =
        unchecked(() ->
            template(name, Instant.now().plus(VALIDITY))
                .setIsCertificateAuthority(true)
                .setKeyUsage(
                    true,
                    CertificateBuilder.KeyUsage.keyCertSign,
                    CertificateBuilder.KeyUsage.cRLSign)
                .buildSelfSigned());
  }

  /// Issues a valid certificate with a new key.
  ///
  /// @param hosts the DNS names and IP addresses to use as subject alternative names
  public X509Bundle issue(String commonName, String... hosts) {
    return issue(commonName, Instant.now().plus(VALIDITY), hosts);
  }

  /// Issues a certificate that expired an hour ago.
  public X509Bundle issueExpired(String commonName, String... hosts) {
    return issue(commonName, Instant.now().minus(Duration.ofHours(1)), hosts);
  }

  /// Issues a certificate and writes it to `directory`, along with its key and the CA certificate.
  public CertificateFiles issueTo(Path directory, String commonName, String... hosts)
      throws IOException {
    return new CertificateFiles(
        directory, CertificateFiles.RotationMode.PER_FILE, issue(commonName, hosts), this);
  }

  private X509Bundle issue(String commonName, Instant expiry, String... hosts) {
    CertificateBuilder certificate =
        template(commonName, expiry)
            .addExtendedKeyUsageServerAuth()
            .addExtendedKeyUsageClientAuth();
    if (hosts.length > 0) { // the builder's own methods reject wildcards and underscores
      GeneralName[] names =
          Stream.of(hosts)
              .map(host ->
                  new GeneralName(
                      host.matches(IP_ADDRESS) ? GeneralName.iPAddress : GeneralName.dNSName, host))
              .toArray(GeneralName[]::new);
      certificate.addExtensionOctetString(
          Extension.subjectAlternativeName.getId(),
          false,
          unchecked(() -> new GeneralNames(names).getEncoded()));
    }
    return unchecked(() -> certificate.buildIssuedBy(root));
  }

  private static CertificateBuilder template(String commonName, Instant expiry) {
    return new CertificateBuilder()
        .ecp256()
        .subject("CN=" + commonName)
        .notBefore(Instant.now().minus(VALIDITY))
        .notAfter(expiry);
  }

  /// Returns a DER-encoded CRL that revokes the given certificates.
  public byte[] revoke(X509Bundle... revoked) {
    Date now = Date.from(Instant.now());
    X509v2CRLBuilder crl =
        new X509v2CRLBuilder(
            X500Name.getInstance(root.getCertificate().getSubjectX500Principal().getEncoded()),
            now);
    for (X509Bundle certificate : revoked) {
      crl.addCRLEntry(certificate.getCertificate().getSerialNumber(), now, CRLReason.unspecified);
    }
    return unchecked(() ->
        crl.build(
                new JcaContentSignerBuilder("SHA256withECDSA")
                    .build(root.getKeyPair().getPrivate()))
            .getEncoded());
  }

  /// The CA certificate, in PEM format.
  public String certificate() {
    return root.getCertificatePEM();
  }

  private static <T> T unchecked(Callable<T> action) {
    try {
      return action.call();
    } catch (Exception e) {
      throw new IllegalStateException("cannot create a certificate or CRL", e);
    }
  }
}
