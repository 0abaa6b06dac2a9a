package io.kvorum.e2e;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Checks that the launcher's JVM options do not bring back a known miscompilation (decision 21).
@EnabledOnOs(OS.LINUX)
class LauncherCompilerIT {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", "."));

  @ParameterizedTest
  @ValueSource(strings = {"server", "snapshot"})
  void launcherOptions_arrayCopyCompiledByC2_copiesEveryByte(String command) throws Exception {
    Path classes = Path.of(Probe.class.getProtectionDomain().getCodeSource().getLocation().toURI());

    // The probe becomes the main class, and the launcher's own becomes one of its arguments.
    String output =
        Processes.run(
            "env",
            "KVORUM_HOME=" + ROOT.resolve("cli/target/dist"),
            "KVORUM_JAVA_HOME=" + System.getProperty("java.home"),
            "KVORUM_JAVA_OPTS=-Xbatch -cp " + classes + " " + Probe.class.getName(),
            ROOT.resolve("deploy/distribution/kvorum").toString(),
            command);

    assertThat(output).contains("wrong copies: 0\n");
  }

  /// Copies an array that is itself a fresh copy. With compact object headers, JDK-8380060 sets its
  /// first four bytes to zero.
  static final class Probe {
    private static final byte[] KEY = "k".repeat(24).getBytes(US_ASCII);

    private Probe() {}

    public static void main(String[] args) {
      String expected = "k".repeat(23);
      int wrong = 0;
      for (int i = 0; i < 40_000; i++) {
        wrong += copyTwice().equals(expected) ? 0 : 1;
      }
      System.out.println("wrong copies: " + wrong);
    }

    @SuppressWarnings("deprecation") // only this constructor copies without decoding
    private static String copyTwice() {
      return new String(KEY, 0, 0, 24).substring(0, 23);
    }
  }
}
