package io.kvorum.server.tls;

import io.kvorum.client.tls.Der;
import io.kvorum.raft.log.PrivateFiles;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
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

  private static final byte[] OWNER = new X500Principal("O=kvorum").getEncoded();
  private static final byte[] ECDSA_WITH_SHA256 = Der.sequence(Der.oid("1.2.840.10045.4.3.2"));
  private static final byte[] SERVERS_AND_CLIENTS =
      Der.sequence(Der.oid("1.3.6.1.5.5.7.3.1"), Der.oid("1.3.6.1.5.5.7.3.2"));
  private static final String EXTENDED_KEY_USAGE = "2.5.29.37";
  private static final String ALTERNATIVE_NAMES = "2.5.29.17";
  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;

  private SelfSignedCertificate() {}

  /// Generates the certificate and key, unless both files exist.
  static void ensure(TlsConfig.KeyPair files, TlsConfig.SelfSigned wanted) throws IOException {
    if (Files.exists(files.certificate()) && Files.exists(files.key())) {
      return;
    }
    Instant begin = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    Instant end = begin.plus((long) DAYS_PER_YEAR * wanted.years(), ChronoUnit.DAYS);
    log.atWarn()
        .addKeyValue("certificate-validity-bound-not-after", end)
        .log("automatically generate certificates");
    PrivateFiles.createDirectories(
        Objects.requireNonNull(files.certificate().toAbsolutePath().getParent()));
    try {
      KeyPairGenerator keys = KeyPairGenerator.getInstance("EC");
      // BoringSSL clients do not accept P-521 signatures.
      keys.initialize(new ECGenParameterSpec("secp256r1"));
      KeyPair pair = keys.generateKeyPair();
      PrivateFiles.writeString(files.key(), pem("PRIVATE KEY", pair.getPrivate().getEncoded()));
      PrivateFiles.writeString(
          files.certificate(),
          pem("CERTIFICATE", signed(pair, Der.sequence(Der.time(begin), Der.time(end)), wanted)));
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot generate a certificate", e);
    }
  }

  /// Returns the TBSCertificate followed by its signature.
  private static byte[] signed(KeyPair pair, byte[] validity, TlsConfig.SelfSigned wanted)
      throws GeneralSecurityException {
    byte[] content =
        Der.sequence(
            Der.tagged(0, Der.integer(BigInteger.TWO)), // version 3
            Der.integer(new BigInteger(SERIAL_BITS, new SecureRandom())),
            ECDSA_WITH_SHA256,
            OWNER,
            validity,
            OWNER,
            pair.getPublic().getEncoded(),
            Der.tagged(
                3,
                Der.sequence(
                    extension(EXTENDED_KEY_USAGE, SERVERS_AND_CLIENTS),
                    extension(ALTERNATIVE_NAMES, alternativeNames(wanted.hosts())))));
    Signature signature = Signature.getInstance("SHA256withECDSA");
    signature.initSign(pair.getPrivate());
    signature.update(content);
    return Der.sequence(content, ECDSA_WITH_SHA256, Der.bits(signature.sign()));
  }

  private static byte[] extension(String oid, byte[] value) {
    return Der.sequence(Der.oid(oid), Der.octets(value));
  }

  private static byte[] alternativeNames(List<String> hosts) {
    return Der.sequence(
        hosts.stream().map(SelfSignedCertificate::alternativeName).toArray(byte[][]::new));
  }

  private static byte[] alternativeName(String host) {
    return CertificateNames.literal(host)
        .map(address -> Der.implicit(IP_ADDRESS, address.getAddress()))
        .orElseGet(() -> Der.implicit(DNS_NAME, host.getBytes(StandardCharsets.US_ASCII)));
  }

  private static String pem(String type, byte[] content) {
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
        .formatted(
            type, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content), type);
  }
}
