package io.kvorum.server.transport.tls;

import io.kvorum.client.core.tls.Der;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import javax.security.auth.x500.X500Principal;

/// Issues X.509 certificates. The JDK has no public API for this, so they are encoded by hand
/// according to RFC 5280.
///
/// @param name the name of the issuer
/// @param keys the keys of the issuer, from [#newKeyPair]
public record CertificateWriter(
    X500Principal name, KeyPair keys, Instant notBefore, Instant notAfter) {
  private static final int SERIAL_BITS = 127;
  private static final byte[] ECDSA_WITH_SHA256 = Der.sequence(Der.oid("1.2.840.10045.4.3.2"));
  private static final byte[] SERVER_AND_CLIENT_AUTH =
      Der.sequence(Der.oid("1.3.6.1.5.5.7.3.1"), Der.oid("1.3.6.1.5.5.7.3.2"));
  private static final byte[] TRUE = {0x01, 0x01, (byte) 0xff};
  private static final String BASIC_CONSTRAINTS = "2.5.29.19";
  private static final String EXTENDED_KEY_USAGE = "2.5.29.37";
  private static final String SUBJECT_ALT_NAME = "2.5.29.17";
  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;

  public static KeyPair newKeyPair() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    // BoringSSL clients do not accept P-521 signatures.
    generator.initialize(new ECGenParameterSpec("secp256r1"));
    return generator.generateKeyPair();
  }

  /// Returns the private key in PEM format.
  public static String privateKey(KeyPair keys) {
    return pem("PRIVATE KEY", keys.getPrivate().getEncoded());
  }

  /// Returns the issuer's own certificate as a root CA, in PEM format.
  public String rootCertificate() throws GeneralSecurityException {
    return sign(name, keys.getPublic(), extension(BASIC_CONSTRAINTS, Der.sequence(TRUE)));
  }

  /// Returns a certificate for use as both a server and a client, in PEM format.
  ///
  /// @param hosts its names and IP addresses, of which there must be at least one
  public String issue(X500Principal subject, PublicKey key, List<String> hosts)
      throws GeneralSecurityException {
    byte[] names =
        Der.sequence(hosts.stream().map(CertificateWriter::alternativeName).toArray(byte[][]::new));
    return sign(
        subject,
        key,
        extension(EXTENDED_KEY_USAGE, SERVER_AND_CLIENT_AUTH),
        extension(SUBJECT_ALT_NAME, names));
  }

  /// Returns the TBSCertificate followed by its signature.
  private String sign(X500Principal subject, PublicKey key, byte[]... extensions)
      throws GeneralSecurityException {
    byte[] content =
        Der.sequence(
            Der.explicit(0, Der.integer(BigInteger.TWO)), // version 3
            Der.integer(new BigInteger(SERIAL_BITS, new SecureRandom())),
            ECDSA_WITH_SHA256,
            name.getEncoded(),
            Der.sequence(Der.time(notBefore), Der.time(notAfter)),
            subject.getEncoded(),
            key.getEncoded(),
            Der.explicit(3, Der.sequence(extensions)));
    Signature signature = Signature.getInstance("SHA256withECDSA");
    signature.initSign(keys.getPrivate());
    signature.update(content);
    return pem(
        "CERTIFICATE", Der.sequence(content, ECDSA_WITH_SHA256, Der.bitString(signature.sign())));
  }

  private static byte[] extension(String oid, byte[] value) {
    return Der.sequence(Der.oid(oid), Der.octetString(value));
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
