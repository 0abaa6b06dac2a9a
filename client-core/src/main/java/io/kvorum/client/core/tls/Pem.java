package io.kvorum.client.core.tls;

import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.List;

/// Parses PEM certificates and keys, as written by openssl, cfssl and cert-manager. [PemBlock]
/// splits a file into blocks. One file can serve several purposes, so each method takes those of
/// its kind.
public final class Pem {
  private static final List<String> ALGORITHMS = List.of("RSA", "EC", "EdDSA", "RSASSA-PSS");

  private static final byte DER_SEQUENCE = 0x30;

  /// The tag of the curve in an `EC PRIVATE KEY`.
  private static final int CURVE_TAG = 0xa0;

  /// The algorithm identifier of RSA keys.
  private static final byte[] RSA = Der.sequence(Der.oid("1.2.840.113549.1.1.1"), Der.nullValue());

  /// The object identifier of elliptic curve keys.
  private static final byte[] EC = Der.oid("1.2.840.10045.2.1");

  private Pem() {}

  /// One of the methods of this class that parse a file.
  public interface Parser<T> {
    T parse(byte[] content) throws GeneralSecurityException;
  }

  /// Parses the content of `file`, and names the file in an error.
  public static <T> T parse(Path file, byte[] content, Parser<T> parser)
      throws GeneralSecurityException {
    try {
      return parser.parse(content);
    } catch (GeneralSecurityException e) {
      throw new GeneralSecurityException(file + ": " + e.getMessage(), e);
    }
  }

  /// Returns all certificates in a file, in order.
  ///
  /// @throws CertificateException if there are none or one is malformed
  public static List<X509Certificate> certificates(byte[] file) throws CertificateException {
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    List<X509Certificate> certificates = new ArrayList<>();
    for (PemBlock block : PemBlock.parseAll(file)) {
      if (block.label().endsWith("CERTIFICATE")) {
        ByteArrayInputStream content = new ByteArrayInputStream(block.content());
        try {
          certificates.add((X509Certificate) factory.generateCertificate(content));
        } catch (CertificateException e) {
          throw block.error("the certificate is malformed: " + e.getMessage());
        }
        if (content.available() > 0) { // they might forbid trusting it
          throw block.error(
              "the certificate is followed by extra data, such as OpenSSL's trust settings");
        }
      }
    }
    if (certificates.isEmpty()) {
      throw new CertificateException("the file contains no certificate");
    }
    return certificates;
  }

  /// Returns all revocation lists in a file, which can also be a single one in DER.
  ///
  /// @throws GeneralSecurityException if there are none or one is malformed
  public static List<X509CRL> revocationLists(byte[] file) throws GeneralSecurityException {
    if (isDer(file)) {
      try {
        return List.of(decodeRevocationList(file));
      } catch (CRLException e) {
        throw new CRLException("line 1: the revocation list in DER is unusable: " + e.getMessage());
      }
    }
    List<X509CRL> lists = new ArrayList<>();
    for (PemBlock block : PemBlock.parseAll(file)) {
      if (block.label().endsWith("CRL")) {
        try {
          lists.add(decodeRevocationList(block.content()));
        } catch (CRLException e) {
          throw block.error("the revocation list is malformed: " + e.getMessage());
        }
      }
    }
    if (lists.isEmpty()) {
      throw new CRLException("the file contains no revocation list");
    }
    return List.copyOf(lists);
  }

  /// Like [#certificates], for a CA bundle whose revocation lists nothing else would read.
  public static List<X509Certificate> certificatesWithoutRevocations(byte[] file)
      throws CertificateException {
    for (PemBlock block : PemBlock.parseAll(file)) {
      if (block.label().endsWith("CRL")) {
        throw block.error(
            "a revocation list has no effect in a CA bundle; move it to the CRL file");
      }
    }
    return certificates(file);
  }

  /// A list in DER begins with two sequences. The first one's length takes one byte, or begins with
  /// a byte that cannot follow `0` in UTF-8.
  private static boolean isDer(byte[] file) {
    return file.length > 2
        && file[0] == DER_SEQUENCE
        && ((file[1] & 0xc0) == 0x80 || file[2] == DER_SEQUENCE);
  }

  private static X509CRL decodeRevocationList(byte[] der)
      throws CertificateException, CRLException {
    ByteArrayInputStream content = new ByteArrayInputStream(der);
    X509CRL list = (X509CRL) CertificateFactory.getInstance("X.509").generateCRL(content);
    if (!new String(content.readAllBytes(), StandardCharsets.ISO_8859_1).isBlank()) {
      throw new CRLException("it is followed by extra data; each list needs its own PEM block");
    }
    return list;
  }

  /// Returns the first private key in a file. Supports unencrypted `PRIVATE KEY`, `RSA PRIVATE KEY`
  /// and `EC PRIVATE KEY` blocks.
  ///
  /// @throws GeneralSecurityException if there is none or it is malformed
  public static PrivateKey privateKey(byte[] file) throws GeneralSecurityException {
    for (PemBlock block : PemBlock.parseAll(file)) {
      if (block.isEncrypted()) {
        throw new InvalidKeyException("the private key is encrypted, which is not supported");
      }
      byte[] content = block.content();
      switch (block.label()) {
        case "PRIVATE KEY" -> {
          return decodePrivateKey(content);
        }
        case "RSA PRIVATE KEY" -> {
          return decodePrivateKey(toPkcs8(RSA, content));
        }
        case "EC PRIVATE KEY" -> {
          return decodePrivateKey(toPkcs8(Der.sequence(EC, readCurve(content)), content));
        }
        default -> {} // EC parameters or a certificate
      }
    }
    throw new InvalidKeyException("the file contains no private key");
  }

  /// Whether a private key matches a certificate's public key.
  public static boolean keyMatches(PrivateKey key, X509Certificate certificate)
      throws GeneralSecurityException {
    PublicKey certificateKey = certificate.getPublicKey();
    if (key instanceof RSAKey rsa && certificateKey instanceof RSAKey other) {
      return rsa.getModulus().equals(other.getModulus());
    }
    if (!key.getAlgorithm().equals(certificateKey.getAlgorithm())) {
      return false;
    }
    Signature signature =
        Signature.getInstance(
            key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : key.getAlgorithm());
    signature.initSign(key);
    byte[] signatureBytes = signature.sign();
    signature.initVerify(certificateKey);
    try {
      return signature.verify(signatureBytes);
    } catch (SignatureException e) {
      return false; // wrong signature length: the keys use different curves
    }
  }

  /// Returns the first public key in a file. Supports `PUBLIC KEY`, `RSA PUBLIC KEY` and
  /// `CERTIFICATE` blocks.
  ///
  /// @throws GeneralSecurityException if there is none or it is malformed
  public static PublicKey publicKey(byte[] file) throws GeneralSecurityException {
    for (PemBlock block : PemBlock.parseAll(file)) {
      switch (block.label()) {
        case "PUBLIC KEY" -> {
          return decodePublicKey(block.content());
        }
        case "RSA PUBLIC KEY" -> {
          return decodePublicKey(Der.sequence(RSA, Der.bitString(block.content())));
        }
        case "CERTIFICATE" -> {
          return certificates(file).get(0).getPublicKey();
        }
        default -> {} // EC parameters or a private key
      }
    }
    throw new InvalidKeyException("the file contains no public key");
  }

  private static PublicKey decodePublicKey(byte[] x509) throws GeneralSecurityException {
    for (String algorithm : ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePublic(new X509EncodedKeySpec(x509));
      } catch (InvalidKeySpecException e) {
        // Try the next algorithm.
      }
    }
    throw new InvalidKeyException("the public key is malformed or uses an unsupported algorithm");
  }

  private static PrivateKey decodePrivateKey(byte[] pkcs8) throws GeneralSecurityException {
    for (String algorithm : ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
      } catch (InvalidKeySpecException e) {
        // Try the next algorithm.
      }
    }
    throw new InvalidKeyException("the private key is malformed or uses an unsupported algorithm");
  }

  /// Wraps an algorithm-specific key in PKCS #8, the only format that the JDK reads.
  private static byte[] toPkcs8(byte[] algorithm, byte[] key) {
    return Der.sequence(Der.integer(BigInteger.ZERO), algorithm, Der.octetString(key));
  }

  /// Returns the named curve of an `EC PRIVATE KEY`.
  private static byte[] readCurve(byte[] key) throws InvalidKeyException {
    try {
      ByteBuffer fields = readContent(ByteBuffer.wrap(key));
      while (fields.hasRemaining()) {
        boolean isCurve = (fields.get(fields.position()) & 0xff) == CURVE_TAG;
        ByteBuffer field = readContent(fields);
        if (isCurve) {
          byte[] curve = new byte[field.remaining()];
          field.get(curve);
          return curve;
        }
      }
    } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
      throw new InvalidKeyException("the private key is malformed", e);
    }
    throw new InvalidKeyException("the private key does not specify a named curve");
  }

  /// Reads the next DER value and returns its content.
  static ByteBuffer readContent(ByteBuffer in) {
    in.get(); // the tag
    int length = in.get() & 0xff;
    if (length > 0x7f) {
      int lengthBytes = length & 0x7f;
      length = 0;
      for (int i = 0; i < lengthBytes; i++) {
        length = (length << 8) | (in.get() & 0xff);
      }
    }
    ByteBuffer content = in.slice(in.position(), length);
    in.position(in.position() + length);
    return content;
  }
}
