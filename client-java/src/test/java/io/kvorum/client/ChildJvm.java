package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Runs a part of a [ContractTest] that needs a JVM option.
final class ChildJvm {
  private ChildJvm() {}

  /// Requires `main` to succeed. Its arguments are the server's URL and the namespace's prefix.
  static void run(Class<?> main, String option, TestNamespace namespace, Path directory)
      throws Exception {
    Path log = directory.resolve("log");

    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                option,
                "-cp",
                System.getProperty("java.class.path"),
                main.getName(),
                namespace.endpoint().toString(),
                namespace.prefix())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();

    try {
      assertThat(process.waitFor()).as(() -> read(log)).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
