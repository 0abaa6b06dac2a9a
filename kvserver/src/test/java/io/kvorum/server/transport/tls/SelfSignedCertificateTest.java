package io.kvorum.server.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SelfSignedCertificateTest {
  @TempDir private Path directory;

  /// X.509 encodes years from 2050 onward in a different format.
  @ParameterizedTest
  @ValueSource(ints = {1, 10, 60})
  void generated_listsHostsAndIsSelfSigned(int years) throws Exception {
    Instant before = Instant.now();
    TlsConfig.KeyPair files = generate(years, List.of("localhost", "127.0.0.1", "::1"));

    X509Certificate generated = read(files.certificate());
    generated.verify(generated.getPublicKey());
    generated.checkValidity();
    assertThat(generated.getVersion()).isEqualTo(3);
    assertThat(generated.getNotAfter().toInstant())
        .isBetween(
            before.plus(365L * years, ChronoUnit.DAYS).minusSeconds(1),
            Instant.now().plus(365L * years, ChronoUnit.DAYS));
    assertThat(generated.getExtendedKeyUsage())
        .containsExactly("1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2");
    assertThat(generated.getSubjectAlternativeNames())
        .containsExactly(
            List.of(2, "localhost"), List.of(7, "127.0.0.1"), List.of(7, "0:0:0:0:0:0:0:1"));
    assertThat(Files.getPosixFilePermissions(files.key()))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 20, 400})
  void manyHosts_areAllListed(int hosts) throws Exception {
    List<String> names = IntStream.range(0, hosts).mapToObj(i -> "host-" + i + ".test").toList();

    X509Certificate generated = read(generate(1, names).certificate());

    assertThat(generated.getSubjectAlternativeNames().stream().map(name -> name.get(1)).toList())
        .isEqualTo(names);
  }

  private TlsConfig.KeyPair generate(int years, List<String> hosts) throws IOException {
    TlsConfig.KeyPair files =
        new TlsConfig.KeyPair(directory.resolve("tls/cert.pem"), directory.resolve("tls/key.pem"));
    SelfSignedCertificate.generateIfMissing(files, new TlsConfig.SelfSigned(years, hosts));
    return files;
  }

  private static X509Certificate read(Path file) throws Exception {
    try (InputStream in = Files.newInputStream(file)) {
      return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
  }
}
