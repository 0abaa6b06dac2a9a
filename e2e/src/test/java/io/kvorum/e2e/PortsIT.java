package io.kvorum.e2e;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class PortsIT {
  @Test
  void portReservedByAnotherProcess_isUnavailable_untilItExits() throws Exception {
    Process other =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                PortHolder.class.getName())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    int port;
    try (BufferedReader printed = other.inputReader(StandardCharsets.US_ASCII)) {
      port = Integer.parseInt(printed.readLine());
      assertFalse(Ports.tryReserve(port));
    } finally {
      other.destroyForcibly();
    }
    other.waitFor();
    assertTrue(Ports.tryReserve(port));
  }

  /// A process that reserves a port, prints its number, and runs until killed.
  static final class PortHolder {
    private PortHolder() {}

    static void main() throws IOException {
      IO.println(Ports.allocate());
      System.in.read();
    }
  }
}
