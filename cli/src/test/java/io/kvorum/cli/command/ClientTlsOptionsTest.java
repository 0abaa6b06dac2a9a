package io.kvorum.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientTlsOptionsTest {
  @TempDir private Path directory;

  @Test
  void endpointWithoutScheme_anyTlsOption_usesTls() throws IOException {
    Path file = Files.createFile(directory.resolve("pem"));

    assertThat(new ClientTlsOptions(null, null, null, true).url("a:1")).isEqualTo("https://a:1");
    assertThat(new ClientTlsOptions(file, null, null, false).url("a:1")).isEqualTo("https://a:1");
    assertThat(new ClientTlsOptions(null, file, file, false).url("a:1")).isEqualTo("https://a:1");
  }

  @Test
  void endpointWithoutScheme_noTlsOption_isUnchanged() {
    assertThat(new ClientTlsOptions(null, null, null, false).url("a:1")).isEqualTo("a:1");
  }

  @Test
  void httpEndpoint_tlsRequired_staysPlaintext() {
    assertThat(new ClientTlsOptions(null, null, null, true).url("http://a:1"))
        .isEqualTo("http://a:1");
  }
}
