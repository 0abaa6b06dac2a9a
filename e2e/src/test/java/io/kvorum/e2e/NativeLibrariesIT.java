package io.kvorum.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checks that the program has every native library for each platform that is packaged. The tests
/// run on only one of them.
class NativeLibrariesIT {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", "."));
  private static final Path DIRECTORY = ROOT.resolve("cli/target/dist/lib/native");

  /// Where an ELF header has `e_machine`.
  private static final int MACHINE_OFFSET = 18;

  /// Where a Mach-O header has `cputype`.
  private static final int CPU_TYPE_OFFSET = 4;

  /// `GLIBCXX_3.4.25` is that of GCC 8, which distributions shipped along with glibc 2.28.
  private static final int LIBSTDCXX_VERSION = 25;

  @ParameterizedTest
  @CsvSource({"x86_64, linux64, amd64, 62", "aarch_64, linux-aarch64, aarch64, 183"})
  void linuxPlatform_hasEveryLibrary_builtForItsMachine(
      String netty, String rocksdb, String zstd, short machine) throws IOException {
    for (String name :
        List.of(
            "libnetty_transport_native_epoll_" + netty,
            "libnetty_tcnative_linux_" + netty,
            "librocksdbjni-" + rocksdb,
            "librocksdbjni-" + rocksdb + "-musl",
            "libzstd-jni-linux-" + zstd)) {
      assertThat(header(name + ".so").getShort(MACHINE_OFFSET)).as(name).isEqualTo(machine);
    }
  }

  @ParameterizedTest
  @CsvSource({"x86_64, x86_64, x86_64, 0x1000007", "aarch_64, arm64, aarch64, 0x100000c"})
  void macPlatform_hasEveryLibrary_builtForItsMachine(
      String netty, String rocksdb, String zstd, int cpuType) throws IOException {
    for (String name :
        List.of(
            "libnetty_tcnative_osx_" + netty + ".jnilib",
            "librocksdbjni-osx-" + rocksdb + ".jnilib",
            "libzstd-jni-darwin-" + zstd + ".dylib")) {
      assertThat(header(name).getInt(CPU_TYPE_OFFSET)).as(name).isEqualTo(cpuType);
    }
  }

  @Test
  void linuxLibraries_oldestSystemThatThePackageAccepts_needNothingNewer() throws IOException {
    int glibc = highest("libc6 (>= 2.", ROOT.resolve("deploy/debian/build"));

    try (DirectoryStream<Path> libraries = Files.newDirectoryStream(DIRECTORY, "*.so")) {
      for (Path library : libraries) {
        assertThat(highest("GLIBC_2.", library)).as("%s", library).isLessThanOrEqualTo(glibc);
        assertThat(highest("GLIBCXX_3.4.", library))
            .as("%s", library)
            .isLessThanOrEqualTo(LIBSTDCXX_VERSION);
      }
    }
  }

  /// Such a library would escape the tests above, and need an executable temporary directory.
  @Test
  void jar_built_hasNoNativeLibrary() throws IOException {
    try (ZipFile jar = new ZipFile(DIRECTORY.resolveSibling("kvorum.jar").toFile())) {
      assertThat(jar.stream().map(ZipEntry::getName))
          .noneMatch(Pattern.compile("\\.(so|dylib|jnilib|dll)$").asPredicate());
    }
  }

  private static ByteBuffer header(String name) throws IOException {
    try (InputStream library = Files.newInputStream(DIRECTORY.resolve(name))) {
      return ByteBuffer.wrap(library.readNBytes(20)).order(ByteOrder.LITTLE_ENDIAN);
    }
  }

  /// Returns the highest number that follows `prefix` in a file, or 0.
  private static int highest(String prefix, Path file) throws IOException {
    return Pattern.compile(Pattern.quote(prefix) + "(\\d+)")
        .matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
        .results()
        .mapToInt(match -> Integer.parseInt(match.group(1)))
        .max()
        .orElse(0);
  }
}
