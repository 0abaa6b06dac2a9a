package io.kvorum.server.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CertificateNamesTest {
  @TempDir private Path directory;

  private Optional<String> commonNameOf(String subject) throws Exception {
    String withoutType = subject.replaceFirst("^CN=", "");
    return CertificateNames.of(new TestCa(directory).issueInMemory(withoutType).getCertificate())
        .commonName();
  }

  /// The string form of a subject lists its RDNs in reverse order.
  @Test
  void subjectWithMultipleCommonNames_read_usesLastLikeEtcd() throws Exception {
    assertThat(commonNameOf("CN=alice,CN=root")).contains("alice");
    assertThat(commonNameOf("CN=alice,O=team,CN=root,C=DE")).contains("alice");
  }

  @Test
  void multiValuedRdn_read_hasItsCommonName() throws Exception {
    assertThat(commonNameOf("CN=alice+C=DE,CN=root")).contains("alice");
    assertThat(commonNameOf("CN=alice+CN=bob,CN=root")).isEmpty();
  }

  @Test
  void linkLocalAddress_withNamedZone_isParsedAsAnAddress() throws Exception {
    assertThat(CertificateNames.parseIpLiteral("fe80::1%eth0"))
        .contains(InetAddress.getByName("fe80::1"));
  }
}
