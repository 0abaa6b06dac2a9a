package io.kvorum.server.transport.tls;

import io.kvorum.client.core.tls.Der;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import javax.security.auth.x500.X500Principal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Generates a self-signed certificate (`--auto-tls`). The JDK has no public API for this, so the
/// certificate is encoded by hand according to RFC 5280.
final class SelfSignedCertificate {
  private static final Logger log = LoggerFactory.getLogger(SelfSignedCertificate.class);
  private static final int DAYS_PER_YEAR = 365;
  private static final int SERIAL_BITS = 127;

  private static final byte[] SUBJECT = new X500Principal("O=kvorum").getEncoded();
  private static final byte[] ECDSA_WITH_SHA256 = Der.sequence(Der.oid("1.2.840.10045.4.3.2"));
  private static final byte[] SERVER_AND_CLIENT_AUTH =
      Der.sequence(Der.oid("1.3.6.1.5.5.7.3.1"), Der.oid("1.3.6.1.5.5.7.3.2"));
  private static final String EXTENDED_KEY_USAGE = "2.5.29.37";
  private static final String SUBJECT_ALT_NAME = "2.5.29.17";
  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;

  private SelfSignedCertificate() {}

  /// Generates the certificate and key, unless both files already exist.
  static void generateIfMissing(TlsConfig.KeyPair files, TlsConfig.SelfSigned options)
      throws IOException {
    if (Files.exists(files.certificate()) && Files.exists(files.key())) {
      return;
    }
    log.atWarn()
        .addKeyValue("certificate-validity-bound-not-after", expiry(Instant.now(), options))
        .log("automatically generate certificates");
    generate(files, options);
  }

  private static Instant expiry(Instant notBefore, TlsConfig.SelfSigned options) {
    return notBefore
        .truncatedTo(ChronoUnit.SECONDS)
        .plus((long) DAYS_PER_YEAR * options.years(), ChronoUnit.DAYS);
  }

  static void generate(TlsConfig.KeyPair files, TlsConfig.SelfSigned options) throws IOException {
    Instant notBefore = Instant.now();
    Instant notAfter = expiry(notBefore, options);
    PrivateFiles.createDirectoriesDurably(
        Objects.requireNonNull(files.certificate().toAbsolutePath().getParent()));
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      // BoringSSL clients do not accept P-521 signatures.
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      KeyPair keyPair = generator.generateKeyPair();
      PrivateFiles.writeDurably(files.key(), pem("PRIVATE KEY", keyPair.getPrivate().getEncoded()));
      byte[] validity = Der.sequence(Der.time(notBefore), Der.time(notAfter));
      Path part = files.certificate().resolveSibling("cert.part");
      PrivateFiles.writeDurably(
          part, pem("CERTIFICATE", buildCertificate(keyPair, validity, options)));
      FileOperations.renameDurably(part, files.certificate());
    } catch (GeneralSecurityException e) {
      throw new IOException("failed to generate a self-signed certificate", e);
    }
  }

  /// Returns the TBSCertificate followed by its signature.
  private static byte[] buildCertificate(
      KeyPair keyPair, byte[] validity, TlsConfig.SelfSigned options)
      throws GeneralSecurityException {
    byte[] content =
        Der.sequence(
            Der.explicit(0, Der.integer(BigInteger.TWO)), // version 3
            Der.integer(new BigInteger(SERIAL_BITS, new SecureRandom())),
            ECDSA_WITH_SHA256,
            SUBJECT,
            validity,
            SUBJECT,
            keyPair.getPublic().getEncoded(),
            Der.explicit(
                3,
                Der.sequence(
                    extension(EXTENDED_KEY_USAGE, SERVER_AND_CLIENT_AUTH),
                    extension(SUBJECT_ALT_NAME, alternativeNames(options.hosts())))));
    Signature signature = Signature.getInstance("SHA256withECDSA");
    signature.initSign(keyPair.getPrivate());
    signature.update(content);
    return Der.sequence(content, ECDSA_WITH_SHA256, Der.bitString(signature.sign()));
  }

  private static byte[] extension(String oid, byte[] value) {
    return Der.sequence(Der.oid(oid), Der.octetString(value));
  }

  private static byte[] alternativeNames(List<String> hosts) {
    return Der.sequence(
        hosts.stream().map(SelfSignedCertificate::alternativeName).toArray(byte[][]::new));
  }

  private static byte[] alternativeName(String host) {
    return CertificateNames.parseIpLiteral(host)
        .map(address -> Der.implicit(IP_ADDRESS, address.getAddress()))
        .orElseGet(() -> Der.implicit(DNS_NAME, host.getBytes(StandardCharsets.US_ASCII)));
  }

  private static String pem(String type, byte[] content) {
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
        .formatted(
            type, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content), type);
  }
}
