package io.kvorum.replica.limits;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemoryDefaultsTest {
  @ParameterizedTest
  @CsvSource({
    "64, 2, 16",
    "512, 16, 64",
    "16384, 1, 128",
    "16384, 2, 128",
    "16384, 4, 256",
    "16384, 64, 512"
  })
  void storageBytes_machineOfAnySize_isLimitedByMemoryAndCores(long totalMib, int cores, long mib) {
    MemoryDefaults defaults = new MemoryDefaults(totalMib << 20, Long.MAX_VALUE, cores);

    assertThat(defaults.storageBytes()).isEqualTo(mib << 20);
  }
}
