package io.kvorum.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Checks that the server leaves nothing behind in its host. Each test runs one of the
/// [HostApplications] in a new JVM, where no other test can start threads or open files.
@Tag("full")
class LeakIT {
  private static final long TIMEOUT_SECONDS = 480;

  @TempDir private Path directory;

  @Test
  @EnabledOnOs(OS.LINUX)
  void member_startedAndClosedAFewTimes_leaksNothing() throws Exception {
    assertSucceeds(HostApplications.Restarts.class, "5");
  }

  @Test
  @Tag("full")
  @EnabledOnOs(OS.LINUX)
  void member_startedAndClosed500Times_leaksNothing() throws Exception {
    assertSucceeds(HostApplications.Restarts.class, "500");
  }

  @Test
  void clusters_startedAndClosed_useOnlyTheirOwnDaemonThreads() throws Exception {
    assertSucceeds(HostApplications.ThreadAudit.class, directory.resolve("durable").toString());
  }

  @Test
  void memberUnderLoad_mainReturnsWithoutClosingIt_jvmExitsNormally() throws Exception {
    assertSucceeds(HostApplications.ForgottenClose.class, "1");
  }

  /// A crash in RocksDB's static destructors would depend on what its threads are doing.
  @RepeatedTest(10)
  @Tag("full")
  void memberFlushing_mainReturnsWithoutClosingIt_jvmExitsNormally() throws Exception {
    assertSucceeds(HostApplications.ForgottenClose.class, "400");
  }

  private void assertSucceeds(Class<?> application, String argument)
      throws IOException, InterruptedException {
    Path output = directory.resolve("output");
    ProcessBuilder builder =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                // With a fixed, resident heap, only native memory can grow the process.
                "-Xms256m",
                "-Xmx256m",
                "-XX:+AlwaysPreTouch",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:ErrorFile=" + directory.resolve("crash"),
                "--enable-native-access=ALL-UNNAMED",
                "-Djava.io.tmpdir=" + Files.createDirectory(directory.resolve("tmp")),
                "-cp",
                System.getProperty("java.class.path"),
                application.getName(),
                argument)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder.environment().put("MALLOC_ARENA_MAX", "1"); // or new threads would touch new arenas
    Process process = builder.start();
    try {
      boolean hasExited = process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS);

      assertThat(hasExited).as("the JVM exits:%n%s", Files.readString(output)).isTrue();
      assertThat(process.exitValue()).as("exit status:%n%s", Files.readString(output)).isZero();
    } finally {
      process.destroyForcibly().waitFor();
    }
  }
}
