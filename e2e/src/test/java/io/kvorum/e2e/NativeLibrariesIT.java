package io.kvorum.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checks that the program has every native library for each Linux platform that is packaged. The
/// tests run on only one of them.
class NativeLibrariesIT {
  private static final Path DIRECTORY =
      Path.of(System.getProperty("kvorum.root", "."), "cli/target/dist/lib/native");

  /// Where an ELF header has the low byte of `e_machine`.
  private static final int MACHINE_OFFSET = 18;

  @ParameterizedTest
  @CsvSource({"x86_64, linux64, amd64, 62", "aarch_64, linux-aarch64, aarch64, 183"})
  void linuxPlatform_hasEveryLibrary_builtForItsMachine(
      String netty, String rocksdb, String zstd, int machine) throws IOException {
    for (String name :
        List.of(
            "libnetty_transport_native_epoll_" + netty,
            "libnetty_tcnative_linux_" + netty,
            "librocksdbjni-" + rocksdb,
            "libzstd-jni-linux-" + zstd)) {
      try (InputStream library = Files.newInputStream(DIRECTORY.resolve(name + ".so"))) {
        library.skipNBytes(MACHINE_OFFSET);
        assertThat(library.read()).as(name).isEqualTo(machine);
      }
    }
  }
}
