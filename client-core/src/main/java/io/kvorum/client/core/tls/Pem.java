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
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Parses PEM certificates and keys, as written by openssl, cfssl and cert-manager.
public final class Pem {
  /// Both markers start a line, so a block that is commented out does not match. Some editors begin
  /// a file with a byte order mark, or end it without a newline, and a bundle is made by
  /// concatenating such files.
  private static final Pattern BLOCK =
      Pattern.compile(
          "(?:^|\\G)\uFEFF?-----BEGIN ([A-Z0-9 ]+)-----(.*?)^-----END \\1-----",
          Pattern.DOTALL | Pattern.MULTILINE | Pattern.UNIX_LINES);

  /// A `Name: value` line inside a block.
  private static final Pattern HEADER = Pattern.compile("^[^:\\r\\n]*+:.*", Pattern.MULTILINE);

  private static final List<String> ALGORITHMS = List.of("RSA", "EC", "EdDSA", "RSASSA-PSS");

  private static final String ENCRYPTED = "ENCRYPTED PRIVATE KEY";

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

  private record Block(String type, String base64) {
    /// Returns the decoded content, or an empty array, which every parser rejects, if the Base64 is
    /// malformed.
    byte[] content() {
      try {
        return Base64.getMimeDecoder().decode(base64);
      } catch (IllegalArgumentException e) {
        return new byte[0];
      }
    }
  }

  /// Returns all certificates in a file, in order.
  ///
  /// @throws CertificateException if there are none or one is malformed
  public static List<X509Certificate> certificates(byte[] file) throws CertificateException {
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    List<X509Certificate> certificates = new ArrayList<>();
    for (Block block : blocks(file)) {
      if (block.type.endsWith("CERTIFICATE")) {
        ByteArrayInputStream content = new ByteArrayInputStream(block.content());
        certificates.add((X509Certificate) factory.generateCertificate(content));
        if (content.available() > 0) { // they might forbid trusting it
          throw new CertificateException(
              "a certificate is followed by extra data, such as OpenSSL's trust settings");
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
    List<byte[]> encoded =
        blocks(file).stream().filter(it -> it.type.endsWith("CRL")).map(Block::content).toList();
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    List<X509CRL> lists = new ArrayList<>();
    for (byte[] content : encoded.isEmpty() ? List.of(file) : encoded) {
      lists.add((X509CRL) factory.generateCRL(new ByteArrayInputStream(content)));
    }
    return lists;
  }

  /// Returns the first private key in a file. Supports unencrypted `PRIVATE KEY`, `RSA PRIVATE KEY`
  /// and `EC PRIVATE KEY` blocks.
  ///
  /// @throws GeneralSecurityException if there is none or it is malformed
  public static PrivateKey privateKey(byte[] file) throws GeneralSecurityException {
    for (Block block : blocks(file)) {
      byte[] content = block.content();
      switch (block.type) {
        case "PRIVATE KEY" -> {
          return decodePrivateKey(content);
        }
        case "RSA PRIVATE KEY" -> {
          return decodePrivateKey(toPkcs8(RSA, content));
        }
        case "EC PRIVATE KEY" -> {
          return decodePrivateKey(toPkcs8(Der.sequence(EC, readCurve(content)), content));
        }
        case ENCRYPTED ->
            throw new InvalidKeyException("the private key is encrypted, which is not supported");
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
    for (Block block : blocks(file)) {
      switch (block.type) {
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

  private static List<Block> blocks(byte[] file) {
    List<Block> blocks = new ArrayList<>();
    Matcher matcher = BLOCK.matcher(new String(file, StandardCharsets.UTF_8));
    while (matcher.find()) {
      boolean isEncrypted = matcher.group(2).contains("Proc-Type: 4,ENCRYPTED");
      String base64 = HEADER.matcher(matcher.group(2)).replaceAll("");
      blocks.add(new Block(isEncrypted ? ENCRYPTED : matcher.group(1), base64));
    }
    return blocks;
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
