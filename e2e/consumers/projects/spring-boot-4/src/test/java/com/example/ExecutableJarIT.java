package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExecutableJarIT {
  @TempDir private Path temporaryFiles;

  @Test
  void executableJar_run_readsItsWriteAndLeavesNoFiles() throws Exception {
    Path log = Path.of("target", "application.log");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + temporaryFiles,
                "-jar",
                "target/application.jar",
                "--kvorum.health-timeout=1m",
                "--logging.level.io.kvorum=debug")
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertTrue(process.waitFor(2, TimeUnit.MINUTES));
    } finally {
      process.destroyForcibly();
    }

    String output = Files.readString(log);
    assertEquals(0, process.exitValue(), output);
    assertTrue(output.contains("read hello"), output);
    assertTrue(output.contains("health UP"), output);
    assertTrue(output.lines().anyMatch(line -> line.matches(".*DEBUG.* kvorum: .*")), output);
    try (Stream<Path> files = Files.list(temporaryFiles)) {
      assertEquals(
          List.of(),
          files.filter(file -> file.getFileName().toString().startsWith("kvorum")).toList());
    }
  }
}
