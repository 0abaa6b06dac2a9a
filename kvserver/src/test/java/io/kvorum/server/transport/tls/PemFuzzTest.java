package io.kvorum.server.transport.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.tls.CertificateVerifier;
import io.kvorum.client.core.tls.Pem;
import io.kvorum.common.fuzz.FuzzTarget;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.config.TokenKind;
import io.kvorum.server.service.auth.TestJwts;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.junit.jupiter.api.Tag;

/// Any file either loads or is rejected with a message, whether it is given as a certificate, a
/// key, a CA bundle, a CRL, or a JWT key.
@Tag("slow")
class PemFuzzTest implements FuzzTarget {
  private static final Path FILE = Path.of("input");
  private static final byte DER_SEQUENCE = 0x30;
  private static final List<String> LABELS =
      List.of(
          "CERTIFICATE",
          "PRIVATE KEY",
          "EC PRIVATE KEY",
          "RSA PRIVATE KEY",
          "PUBLIC KEY",
          "RSA PUBLIC KEY");

  @Override
  public List<byte[]> seeds() throws Exception {
    List<byte[]> seeds = new ArrayList<>();
    for (Algorithm algorithm : List.of(Algorithm.rsa2048, Algorithm.ecp256, Algorithm.ed25519)) {
      X509Bundle bundle =
          new CertificateBuilder()
              .subject("CN=a")
              .addSanDnsName("a.example")
              .addSanIpAddress("127.0.0.1")
              .setIsCertificateAuthority(true)
              .algorithm(algorithm)
              .buildSelfSigned();
      byte[] privateKey = bundle.getKeyPair().getPrivate().getEncoded();
      byte[] publicKey = bundle.getKeyPair().getPublic().getEncoded();
      seeds.add((bundle.getCertificatePEM() + bundle.getPrivateKeyPEM()).getBytes(US_ASCII));
      seeds.addAll(List.of(bundle.getCertificate().getEncoded(), privateKey, publicKey));
      byte[] bareKey = PrivateKeyInfo.getInstance(privateKey).getPrivateKey().getOctets();
      if (algorithm == Algorithm.rsa2048) {
        seeds.add(bareKey); // PKCS #1
        seeds.add(SubjectPublicKeyInfo.getInstance(publicKey).getPublicKeyData().getBytes());
      } else if (algorithm == Algorithm.ecp256) {
        var secret = ECPrivateKey.getInstance(bareKey).getKey();
        seeds.add(new ECPrivateKey(256, secret, SECObjectIdentifiers.secp256r1).getEncoded());
        byte[] crl = TestCa.crl(bundle, bundle);
        seeds.addAll(List.of(crl, pem("X509 CRL", crl)));
      }
    }
    return seeds;
  }

  /// Mutations of Base64 rarely get far, so DER input is also tried inside each type of block.
  @Override
  public void fuzz(byte[] input) throws Exception {
    expectMessage(() -> loadTls(input, Optional.empty(), Optional.empty(), Optional.of(FILE)));
    loadPem(input);
    if (input.length > 0 && input[0] == DER_SEQUENCE) {
      for (String label : LABELS) {
        loadPem(pem(label, input));
      }
    }
  }

  private static void loadPem(byte[] content) throws IOException {
    var keyPair = new TlsConfig.KeyPair(FILE, FILE);
    expectMessage(() -> loadTls(content, Optional.of(keyPair), Optional.empty(), Optional.empty()));
    expectMessage(() -> loadTls(content, Optional.empty(), Optional.of(FILE), Optional.empty()));
    expectMessage(() -> verifyAgainstItself(Pem.certificates(content)));
    Path file = Files.createTempFile("kvorum-fuzz-", ".pem");
    try {
      Files.write(file, content);
      for (String algorithm : List.of("RS256", "PS256", "ES256", "EdDSA")) {
        expectMessage(() -> loadJwt(algorithm, Optional.of(file), Optional.empty()));
        expectMessage(() -> loadJwt(algorithm, Optional.empty(), Optional.of(file)));
      }
    } finally {
      Files.delete(file);
    }
  }

  private static void loadTls(
      byte[] content, Optional<TlsConfig.KeyPair> keyPair, Optional<Path> ca, Optional<Path> crl)
      throws IOException, GeneralSecurityException {
    TlsConfig config =
        new TlsConfig(
            keyPair,
            Optional.empty(),
            Optional.empty(),
            new TlsConfig.Trust(ca, true, crl, List.of(), List.of(), true),
            new TlsConfig.Protocols(List.of("TLSv1.2", "TLSv1.3"), List.of()));
    TlsCredentials.of(
            Map.of(FILE, ByteString.copyFrom(content)), config, Tls.EndpointType.CLIENT.protocols())
        .expiry();
  }

  private static void verifyAgainstItself(List<X509Certificate> chain)
      throws GeneralSecurityException {
    CertificateNames.of(chain.getFirst());
    new CertificateVerifier(() -> List.of(chain.getLast()))
        .checkClientTrusted(chain.toArray(X509Certificate[]::new), "UNKNOWN");
  }

  private static void loadJwt(String algorithm, Optional<Path> publicKey, Optional<Path> privateKey)
      throws IOException {
    TestJwts.loadKeys(new TokenKind.Jwt(algorithm, publicKey, privateKey, Duration.ofMinutes(5)));
  }

  private interface Loader {
    void load() throws IOException, GeneralSecurityException;
  }

  private static void expectMessage(Loader loader) {
    try {
      loader.load();
    } catch (IOException | GeneralSecurityException e) {
      assertThat(e).message().isNotBlank();
    }
  }

  private static byte[] pem(String label, byte[] der) {
    return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
        .formatted(label, Base64.getMimeEncoder().encodeToString(der))
        .getBytes(US_ASCII);
  }
}
