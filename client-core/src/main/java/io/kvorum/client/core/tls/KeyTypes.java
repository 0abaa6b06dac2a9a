package io.kvorum.client.core.tls;

import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.ECParameterSpec;
import java.util.List;

/// Checks that a key type is supported in TLS handshakes (decision 14).
public final class KeyTypes {
  private static final int MIN_RSA_BITS = 1_024;

  /// The leading 48 bits of the coefficient `b` of P-256, P-384 and P-521 (FIPS 186-4, D.1.2),
  /// which distinguish them from other curves of the same size.
  private static final List<String> CURVES =
      List.of("5ac635d8aa3a", "b3312fa7e23e", "51953eb9618e");

  private KeyTypes() {}

  /// Checks that a certificate's key type can be used to sign a handshake.
  ///
  /// @throws CertificateException if the key type is unsupported; etcd rejects the same types
  public static void checkSupported(X509Certificate certificate) throws CertificateException {
    if (!isSupported(certificate.getPublicKey())) {
      throw new CertificateException(
          "the key type for "
              + certificate.getSubjectX500Principal()
              + " is not supported; use RSA with at least 1024 bits, ECDSA on P-256, P-384 or"
              + " P-521, or Ed25519");
    }
  }

  private static boolean isSupported(PublicKey key) {
    if (key instanceof RSAPublicKey rsa) {
      return key.getAlgorithm().equals("RSA") && rsa.getModulus().bitLength() >= MIN_RSA_BITS;
    }
    if (key instanceof ECPublicKey ec) {
      ECParameterSpec parameters = ec.getParams();
      return CURVES.stream().anyMatch(parameters.getCurve().getB().toString(16)::startsWith);
    }
    return key instanceof EdECPublicKey edwards && edwards.getParams().getName().equals("Ed25519");
  }
}
