package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/// Runs a scenario in a JVM that resolves host names from a test-provided hosts file. A JVM picks
/// its resolver and DNS cache policy only once, so the test's own JVM cannot be used.
final class HostsFileJvm {
  private static final long TIMEOUT_SECONDS = 240;
  private static final String FORK_NUMBER = "surefire.forkNumber";

  private HostsFileJvm() {}

  /// Fails by throwing. Does not need to clean up.
  interface Scenario {
    void run(Path directory) throws Exception;
  }

  static Path hostsFile(Path directory) {
    return directory.resolve("hosts");
  }

  static void run(Class<? extends Scenario> scenario, Path directory) throws Exception {
    Path output = directory.resolve("output");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xmx512m",
                "--enable-native-access=ALL-UNNAMED",
                "-Djava.io.tmpdir=" + directory,
                "-Djdk.net.hosts.file=" + hostsFile(directory),
                "-D" + FORK_NUMBER + "=" + Integer.getInteger(FORK_NUMBER, 0),
                "-cp",
                System.getProperty("java.class.path"),
                HostsFileJvm.class.getName(),
                scenario.getName(),
                directory.toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      boolean hasExited = process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      assertThat(hasExited && process.exitValue() == 0).as(Files.readString(output)).isTrue();
    } finally {
      var _ = process.destroyForcibly().waitFor();
    }
  }

  public static void main(String[] arguments) throws Exception {
    Thread.currentThread()
        .setUncaughtExceptionHandler((_, failure) -> {
          failure.printStackTrace(System.err);
          Runtime.getRuntime().halt(1);
        });
    Class.forName(arguments[0])
        .asSubclass(Scenario.class)
        .getDeclaredConstructor()
        .newInstance()
        .run(Path.of(arguments[1]));
    Runtime.getRuntime().halt(0);
  }
}
