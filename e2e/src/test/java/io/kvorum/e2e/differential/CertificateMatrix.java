package io.kvorum.e2e.differential;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.CertificateBuilder.KeyUsage;
import io.netty.pkitesting.X509Bundle;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.UnaryOperator;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/// Valid and invalid certificates that vary in key type, chain, constraints, usages and names.
/// Unless its name says otherwise, a certificate is for the address 127.0.0.1.
final class CertificateMatrix {
  private static final Duration DAY = Duration.ofDays(1);

  private final List<X509Bundle> roots = new ArrayList<>();
  private final Map<String, X509Bundle> cases = new LinkedHashMap<>();
  private final X509Bundle root;
  private int caCount;

  CertificateMatrix() throws Exception {
    root = trust(ca());
    cases.put("valid", leaf().buildIssuedBy(root));
    addChains();
    addConstraints();
    addNames();
    addUsages();
    addKeyTypes(); // last, because some of them switch the test's address to another TLS engine
  }

  /// Returns the certificates by name.
  Map<String, X509Bundle> cases() {
    return cases;
  }

  /// Returns the trusted CA certificates in PEM format.
  String rootsPem() {
    return String.join("\n", roots.stream().map(X509Bundle::getCertificatePEM).toList());
  }

  private void addChains() throws Exception {
    cases.put("untrusted root", leaf().buildIssuedBy(ca().buildSelfSigned()));
    cases.put("expired", expired(leaf()).buildIssuedBy(root));
    cases.put("not yet valid", future(leaf()).buildIssuedBy(root));
    cases.put(
        "self-signed and trusted",
        trust(leaf().subject("CN=pinned").setIsCertificateAuthority(true)));
    cases.put(
        "self-signed, trusted and expired",
        trust(expired(leaf().subject("CN=old").setIsCertificateAuthority(true))));
    addIssuers("valid", ca -> ca);
    addIssuers("expired", CertificateMatrix::expired);
    addIssuers("not yet valid", CertificateMatrix::future);

    CertificateBuilder renewed = ca();
    X509Bundle old = trust(expired(renewed.copy()));
    roots.add(renewed.keyPair(old.getKeyPair()).buildIssuedBy(old));
    cases.put("expired root that was renewed", leaf().buildIssuedBy(old));

    X509Bundle deep = root;
    for (int intermediates = 0; intermediates < 6; intermediates++) {
      deep = ca().buildIssuedBy(deep);
    }
    cases.put("six intermediates", leaf().buildIssuedBy(deep));

    for (String digest : List.of("SHA1", "SHA224", "SHA512", "SHA3-256")) {
      cases.put(digest, signedWith(digest, leaf(), root));
    }
    X509Bundle weak = signedWith("SHA1", ca(), root);
    cases.put("SHA-1 intermediate", leaf().buildIssuedBy(weak));
    X509Bundle weakAnchor = signedWith("SHA1", ca(), ca().buildSelfSigned());
    roots.add(weakAnchor);
    cases.put("SHA-1 trust anchor", leaf().buildIssuedBy(weakAnchor));
  }

  private void addConstraints() throws Exception {
    for (int limit = 0; limit <= 1; limit++) {
      X509Bundle limited = trust(ca().setPathLengthConstraint(OptionalInt.of(limit)));
      cases.put(
          "root with path length " + limit, leaf().buildIssuedBy(ca().buildIssuedBy(limited)));
    }
    for (String network : List.of("127.0.0.0/8", "10.0.0.0/8")) {
      GeneralSubtree[] subtree = {
        new GeneralSubtree(new GeneralName(GeneralName.iPAddress, network))
      };
      addIssuers("permitting " + network, constrained(new NameConstraints(subtree, null)));
      addIssuers("excluding " + network, constrained(new NameConstraints(null, subtree)));
    }
    GeneralSubtree[] domain = {new GeneralSubtree(new GeneralName(GeneralName.dNSName, "a.test"))};
    X509Bundle limited = trust(constrained(new NameConstraints(domain, null)).apply(ca()));
    for (String host : List.of("x.a.test", "*.a.test", "x_1.a.test", "x.b.test", "*.b.test")) {
      cases.put(host + " under a.test", leafFor(host).buildIssuedBy(limited));
    }
    for (String excluded : List.of("X.a.test", "y.x.a.test", ".x.a.test")) {
      GeneralSubtree[] subtree = {
        new GeneralSubtree(new GeneralName(GeneralName.dNSName, excluded))
      };
      UnaryOperator<CertificateBuilder> excluding =
          constrained(new NameConstraints(domain, subtree));
      cases.put(
          "*.a.test, root excluding " + excluded,
          leafFor("*.a.test").buildIssuedBy(trust(excluding.apply(ca()))));
      cases.put(
          "*.a.test, intermediate excluding " + excluded,
          leafFor("*.a.test").buildIssuedBy(excluding.apply(ca()).buildIssuedBy(root)));
    }
    cases.put(
        "unknown critical extension",
        leaf().addExtensionUtf8String("1.2.3.4", true, "x").buildIssuedBy(root));
    addIssuers("unknown critical extension", ca -> ca.addExtensionUtf8String("1.2.3.4", true, "x"));
  }

  private void addNames() throws Exception {
    cases.put("common name only", builder().subject("CN=localhost").buildIssuedBy(root));
    cases.put(
        "another address",
        builder().subject("CN=leaf").addSanIpAddress("127.0.0.9").buildIssuedBy(root));
  }

  private void addUsages() throws Exception {
    cases.put("serverAuth", leaf().addExtendedKeyUsageServerAuth().buildIssuedBy(root));
    cases.put("clientAuth", leaf().addExtendedKeyUsageClientAuth().buildIssuedBy(root));
    cases.put("any usage", leaf().addExtendedKeyUsage("2.5.29.37.0").buildIssuedBy(root));
    addIssuers("serverAuth", CertificateBuilder::addExtendedKeyUsageServerAuth);
    addIssuers("clientAuth", CertificateBuilder::addExtendedKeyUsageClientAuth);
    addIssuers("no keyCertSign", ca -> ca.setKeyUsage(true, KeyUsage.digitalSignature));
  }

  private void addKeyTypes() throws Exception {
    X509Bundle rsa = leaf().rsa2048().buildIssuedBy(root);
    cases.put("RSA", rsa);
    cases.put("P-384", leaf().algorithm(Algorithm.ecp384).buildIssuedBy(root));
    cases.put(
        "RSA with only keyEncipherment",
        leaf()
            .keyPair(rsa.getKeyPair())
            .setKeyUsage(true, KeyUsage.keyEncipherment)
            .buildIssuedBy(root));
    cases.put("Ed25519", leaf().algorithm(Algorithm.ed25519).buildIssuedBy(root));
    cases.put("Ed448", leaf().algorithm(Algorithm.ed448).buildIssuedBy(root));
    KeyPairGenerator p521 = KeyPairGenerator.getInstance("EC");
    p521.initialize(new ECGenParameterSpec("secp521r1"));
    cases.put("P-521", leaf().keyPair(p521.generateKeyPair()).buildIssuedBy(root));
    X509Bundle edwards = ca().algorithm(Algorithm.ed25519).buildIssuedBy(root);
    cases.put("Ed25519 intermediate", leaf().buildIssuedBy(edwards));
  }

  /// Adds one certificate whose root has a property, and one whose intermediate CA has it.
  private void addIssuers(String name, UnaryOperator<CertificateBuilder> property)
      throws Exception {
    cases.put("root: " + name, leaf().buildIssuedBy(trust(property.apply(ca()))));
    cases.put(
        "intermediate: " + name, leaf().buildIssuedBy(property.apply(ca()).buildIssuedBy(root)));
  }

  private static UnaryOperator<CertificateBuilder> constrained(NameConstraints constraints)
      throws Exception {
    byte[] encoded = constraints.getEncoded();
    return ca -> ca.addExtensionOctetString(Extension.nameConstraints.getId(), true, encoded);
  }

  private static X509Bundle signedWith(
      String digest, CertificateBuilder template, X509Bundle issuer) throws Exception {
    X509Bundle issued = template.buildIssuedBy(issuer);
    ContentSigner signer =
        new JcaContentSignerBuilder(digest + "withECDSA").build(issuer.getKeyPair().getPrivate());
    X509Certificate[] path = issued.getCertificatePath();
    path[0] =
        new JcaX509CertificateConverter()
            .getCertificate(new JcaX509v3CertificateBuilder(path[0]).build(signer));
    return X509Bundle.fromCertificatePath(path, issued.getRootCertificate(), issued.getKeyPair());
  }

  private X509Bundle trust(CertificateBuilder certificate) throws Exception {
    X509Bundle trusted = certificate.buildSelfSigned();
    roots.add(trusted);
    return trusted;
  }

  private CertificateBuilder ca() {
    caCount++;
    return builder().subject("CN=ca " + caCount).setIsCertificateAuthority(true);
  }

  private static CertificateBuilder leaf() {
    return builder().subject("CN=leaf").addSanIpAddress("127.0.0.1");
  }

  /// Adds a DNS name that the builder's own method may reject.
  private static CertificateBuilder leafFor(String host) throws Exception {
    GeneralName[] names = {
      new GeneralName(GeneralName.dNSName, host),
      new GeneralName(GeneralName.iPAddress, "127.0.0.1")
    };
    byte[] encoded = new GeneralNames(names).getEncoded();
    return builder()
        .subject("CN=leaf")
        .addExtensionOctetString(Extension.subjectAlternativeName.getId(), false, encoded);
  }

  private static CertificateBuilder builder() {
    Instant now = Instant.now();
    return new CertificateBuilder()
        .ecp256()
        .notBefore(now.minus(DAY.multipliedBy(2)))
        .notAfter(now.plus(DAY.multipliedBy(2)));
  }

  private static CertificateBuilder expired(CertificateBuilder certificate) {
    return certificate.notAfter(Instant.now().minus(DAY));
  }

  private static CertificateBuilder future(CertificateBuilder certificate) {
    return certificate.notBefore(Instant.now().plus(DAY));
  }
}
