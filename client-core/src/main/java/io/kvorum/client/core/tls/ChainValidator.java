package io.kvorum.client.core.tls;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertStore;
import java.security.cert.CertificateException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.PKIXCertPathBuilderResult;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.security.spec.PSSParameterSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Validates certificate chains according to the rules of Go's `crypto/x509`, which etcd uses
/// (decision 14).
///
/// The JDK builds and validates the path (RFC 5280). It treats a root as just a name and a key, so
/// this class also checks the root's validity period and constraints. In addition, it rejects the
/// signature algorithms that Go rejects, and enforces the extended key usage of every CA. Like Go,
/// it ignores the leaf's key usage.
final class ChainValidator {
  private static final String ANY_USAGE = "2.5.29.37.0";
  private static final String NAME_CONSTRAINTS = "2.5.29.30";
  private static final int KEY_CERT_SIGN = 5;
  private static final int DNS_NAME = 2;
  private static final byte EXCLUDED_SUBTREES_TAG = (byte) 0xa1;
  private static final byte DNS_NAME_TAG = (byte) 0x82;

  /// Bounds the search for a path. The JDK's default is 5.
  private static final int MAX_INTERMEDIATES = 8;

  /// The kinds of names that constraints apply to: email address, DNS name, URI and IP address.
  private static final List<Integer> CONSTRAINED_NAME_TYPES = List.of(1, DNS_NAME, 6, 7);

  private ChainValidator() {}

  /// @param chain the leaf, followed by intermediate CAs in any order
  /// @param usage the OID of the extended key usage that the chain must permit
  /// @throws CertificateException if there is no valid path to any of the roots
  static void validate(List<X509Certificate> chain, List<X509Certificate> roots, String usage)
      throws CertificateException {
    X509Certificate leaf = chain.get(0);
    KeyTypes.checkSupported(leaf);
    if (roots.contains(leaf)) {
      checkPath(List.of(leaf), usage);
      return;
    }
    // Build an expired chain as of the last time it was valid, so that checkPath can report the
    // expiry instead of an unknown CA.
    Instant now = Instant.now();
    List<X509Certificate> candidates = new ArrayList<>(roots);
    CertificateException rejection = null;
    for (Instant time : Stream.of(now, nearestValidTime(chain, now)).distinct().toList()) {
      while (!candidates.isEmpty()) {
        List<X509Certificate> path;
        try {
          path = buildPath(chain, candidates, time);
        } catch (GeneralSecurityException e) {
          break; // there is no path to the remaining roots
        }
        try {
          checkPath(path, usage);
          return;
        } catch (CertificateException e) {
          rejection = e;
          candidates.removeIf(path.get(path.size() - 1)::equals); // another root may share its key
        }
      }
    }
    throw rejection != null
        ? rejection
        : new CertificateException(
            new CertPathBuilderException("no valid certification path to a trusted CA"));
  }

  private static Instant nearestValidTime(List<X509Certificate> chain, Instant now) {
    List<Instant> notBeforeTimes = new ArrayList<>(List.of(now));
    chain.forEach(certificate -> notBeforeTimes.add(certificate.getNotBefore().toInstant()));
    List<Instant> notAfterTimes = new ArrayList<>(List.of(Collections.max(notBeforeTimes)));
    chain.forEach(certificate -> notAfterTimes.add(certificate.getNotAfter().toInstant()));
    return Collections.min(notAfterTimes);
  }

  /// Returns a path from the leaf to one of the roots.
  private static List<X509Certificate> buildPath(
      List<X509Certificate> chain, List<X509Certificate> roots, Instant time)
      throws GeneralSecurityException {
    X509CertSelector target = new X509CertSelector();
    target.setCertificate(chain.get(0));
    PKIXBuilderParameters parameters =
        new PKIXBuilderParameters(
            roots.stream().map(root -> new TrustAnchor(root, null)).collect(Collectors.toSet()),
            target);
    parameters.setMaxPathLength(MAX_INTERMEDIATES);
    parameters.setRevocationEnabled(false);
    parameters.setPolicyQualifiersRejected(false);
    parameters.setDate(Date.from(time));
    parameters.addCertStore(
        CertStore.getInstance("Collection", new CollectionCertStoreParameters(chain)));
    PKIXCertPathBuilderResult result =
        (PKIXCertPathBuilderResult) CertPathBuilder.getInstance("PKIX").build(parameters);
    List<X509Certificate> path = new ArrayList<>();
    result
        .getCertPath()
        .getCertificates()
        .forEach(certificate -> path.add((X509Certificate) certificate));
    if (path.isEmpty()) { // the leaf has the same name and key as a root
      throw new CertPathBuilderException("the certificate is not issued by a trusted CA");
    }
    path.add(result.getTrustAnchor().getTrustedCert());
    return path;
  }

  private static void checkPath(List<X509Certificate> path, String usage)
      throws CertificateException {
    X509Certificate root = path.get(path.size() - 1);
    List<X509Certificate> issuedCertificates = path.subList(0, path.size() - 1);
    if (root.hasUnsupportedCriticalExtension()) {
      throw validationError(root, "has an unsupported critical extension");
    }
    for (X509Certificate certificate : issuedCertificates) {
      if (!hasSupportedSignature(certificate)) {
        throw validationError(
            certificate,
            "is signed with an insecure or unsupported algorithm: " + certificate.getSigAlgName());
      }
      checkNameConstraints(root, certificate);
    }
    for (int i = 1; i < path.size(); i++) {
      checkWildcards(path.get(i), path.subList(0, i));
    }
    if (!issuedCertificates.isEmpty()) {
      checkCanIssue(root, issuedCertificates.size() - 1);
    }
    for (X509Certificate certificate : path) {
      List<String> usages = certificate.getExtendedKeyUsage();
      if (usages != null && !usages.contains(usage) && !usages.contains(ANY_USAGE)) {
        throw validationError(
            certificate, "has an extended key usage that does not permit this use");
      }
    }
    // Checked last, because expiry is the only validation failure that does not close open
    // connections.
    for (X509Certificate certificate : path) {
      certificate.checkValidity();
    }
  }

  private static void checkCanIssue(X509Certificate root, int intermediates)
      throws CertificateException {
    if (root.getVersion() < 3) {
      return; // it has no extensions
    }
    boolean[] keyUsage = root.getKeyUsage();
    if (root.getBasicConstraints() < 0 || (keyUsage != null && !keyUsage[KEY_CERT_SIGN])) {
      throw validationError(root, "is not authorized to sign certificates");
    }
    if (intermediates > root.getBasicConstraints()) {
      throw validationError(root, "has a path length constraint that the chain exceeds");
    }
  }

  private static void checkNameConstraints(X509Certificate root, X509Certificate certificate)
      throws CertificateException {
    if (root.getExtensionValue(NAME_CONSTRAINTS) == null) {
      return;
    }
    Collection<List<?>> names = certificate.getSubjectAlternativeNames();
    for (List<?> name : names == null ? List.<List<?>>of() : names) {
      if (name.get(0) instanceof Integer nameType
          && CONSTRAINED_NAME_TYPES.contains(nameType)
          && !permits(root, nameType, String.valueOf(name.get(1)))) {
        throw validationError(root, "has name constraints that do not permit " + name.get(1));
      }
    }
  }

  private static boolean permits(X509Certificate ca, int nameType, String name) {
    X509CertSelector selector = new X509CertSelector();
    try {
      // The selector cannot parse wildcards and underscores, so a placeholder stands in for them.
      selector.addPathToName(
          nameType, nameType == DNS_NAME ? name.replaceAll("[*_]", "x--x") : name);
    } catch (IOException e) {
      return false;
    }
    return selector.match(ca);
  }

  /// Rejects a wildcard that matches a DNS name excluded by `ca`. The JDK treats `*` as a literal.
  private static void checkWildcards(X509Certificate ca, List<X509Certificate> issuedCertificates)
      throws CertificateException {
    List<String> excluded = excludedDnsNames(ca);
    if (excluded.isEmpty()) {
      return;
    }
    for (X509Certificate certificate : issuedCertificates) {
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      for (List<?> name : names == null ? List.<List<?>>of() : names) {
        if (name.get(0).equals(DNS_NAME)
            && name.get(1) instanceof String host
            && host.startsWith("*")
            && excluded.stream()
                .anyMatch(other -> parentDomain(other).equalsIgnoreCase(parentDomain(host)))) {
          throw validationError(ca, "has name constraints that do not permit " + host);
        }
      }
    }
  }

  /// Returns a DNS name without its first label.
  private static String parentDomain(String name) {
    return name.substring(name.indexOf('.') + 1);
  }

  /// Reads the extension (RFC 5280 §4.2.1.10), for which the JDK has no public API.
  private static List<String> excludedDnsNames(X509Certificate ca) throws CertificateException {
    byte[] extension = ca.getExtensionValue(NAME_CONSTRAINTS);
    List<String> names = new ArrayList<>();
    if (extension == null) {
      return names;
    }
    try {
      ByteBuffer fields = Pem.readContent(Pem.readContent(ByteBuffer.wrap(extension)));
      while (fields.hasRemaining()) {
        boolean isExcluded = fields.get(fields.position()) == EXCLUDED_SUBTREES_TAG;
        ByteBuffer subtrees = Pem.readContent(fields);
        while (isExcluded && subtrees.hasRemaining()) {
          ByteBuffer subtree = Pem.readContent(subtrees);
          if (subtree.get(0) == DNS_NAME_TAG) {
            names.add(StandardCharsets.US_ASCII.decode(Pem.readContent(subtree)).toString());
          }
        }
      }
    } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
      throw new CertificateException("malformed name constraints", e);
    }
    return names;
  }

  private static boolean hasSupportedSignature(X509Certificate certificate)
      throws CertificateException {
    String algorithm = certificate.getSigAlgName().toUpperCase(Locale.ROOT);
    if (algorithm.equals("RSASSA-PSS")) {
      try {
        AlgorithmParameters parameters = AlgorithmParameters.getInstance(algorithm);
        parameters.init(certificate.getSigAlgParams());
        algorithm = parameters.getParameterSpec(PSSParameterSpec.class).getDigestAlgorithm();
      } catch (IOException | GeneralSecurityException e) {
        throw new CertificateException("malformed signature parameters", e);
      }
    }
    return algorithm.matches("SHA-?(256|384|512)(WITH(RSA|ECDSA))?|ED25519");
  }

  private static CertificateException validationError(X509Certificate certificate, String reason) {
    return new CertificateException(certificate.getSubjectX500Principal() + " " + reason);
  }
}
