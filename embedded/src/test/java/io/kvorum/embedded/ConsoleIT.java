package io.kvorum.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import org.junit.jupiter.api.Test;

class ConsoleIT {
  @Test
  void nestedJar_consoleRequested_servesItsFiles() throws IOException {
    try (TestCluster kvorum = TestCluster.builder().start();
        InputStream page = kvorum.endpoints().getFirst().resolve("/ui/").toURL().openStream()) {
      assertThat(page).asString(UTF_8).contains("<html");
    }
  }
}
