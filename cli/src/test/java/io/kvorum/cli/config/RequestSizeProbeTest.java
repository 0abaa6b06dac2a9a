package io.kvorum.cli.config;

import static io.kvorum.cli.config.RequestSizeProbe.maxRequestBytes;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RequestSizeProbeTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "max-request-bytes: 1.048576e+08",
        "max-request-bytes: 0x6400000",
        "<<: {max-request-bytes: 104_857_600}"
      })
  void configFile_anyNotation_yieldsTheLimit(String yaml, @TempDir Path directory)
      throws IOException {
    Path file = Files.writeString(directory.resolve("member.yaml"), yaml);

    assertThat(maxRequestBytes(List.of(), Map.of("ETCD_CONFIG_FILE", file.toString())))
        .isEqualTo(100 << 20);
  }

  @Test
  void configFile_notARegularFile_isLeftForTheMemberToRead() {
    assertThat(maxRequestBytes(List.of("--config-file", "/dev/null"), Map.of())).isZero();
  }

  @Test
  void invalidLimit_probed_isUnknown() {
    assertThat(maxRequestBytes(List.of("--max-request-bytes=large"), Map.of())).isZero();
  }
}
