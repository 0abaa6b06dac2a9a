package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplicationAotProcessor;

/// Takes the steps of `spring-boot:process-aot` without any `kvorum.*` property, and then supplies
/// them at run time. Runs on both versions of Spring Boot.
class AotTest {
  @TempDir private Path directory;

  @Test
  void processedWithoutProperties_runWithThem_startsAMemberAndRunsTheJob() throws Exception {
    String sources = directory.resolve("sources").toString();
    String application = AotApplication.class.getName();
    String processor = SpringApplicationAotProcessor.class.getName();
    java(processor, application, sources, classes(), classes(), "com.example", "scheduler");
    compile(Path.of(sources));

    String output =
        java(
            "-Dspring.aot.enabled=true",
            application,
            "--kvorum.instance-name=a",
            "--kvorum.election=scheduler",
            "--kvorum.embedded.members=a=127.0.0.1:" + freePorts(),
            "--kvorum.embedded.data-directory=" + directory.resolve("data"));

    assertTrue(output.contains("Starting AOT-processed"), output);
    assertTrue(output.contains("the job has run"), output);
  }

  private String classes() {
    return directory.resolve("classes").toString();
  }

  private String classPath() {
    return classes() + File.pathSeparator + System.getProperty("java.class.path");
  }

  private void compile(Path sources) throws IOException {
    var arguments = new ArrayList<>(List.of("-proc:none", "-cp", classPath(), "-d", classes()));
    try (Stream<Path> files = Files.walk(sources)) {
      files.filter(Files::isRegularFile).forEach(file -> arguments.add(file.toString()));
    }
    assertEquals(
        0,
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, null, arguments.toArray(String[]::new)));
  }

  /// Runs a JVM until it exits, and returns its output.
  private String java(String... arguments) throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    var command = new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1", "-cp", classPath()));
    command.addAll(List.of(arguments));
    Path log = directory.resolve("java.log");
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertTrue(process.waitFor(2, TimeUnit.MINUTES), Files.readString(log));
    } finally {
      process.destroyForcibly();
    }
    assertEquals(0, process.exitValue(), Files.readString(log));
    return Files.readString(log);
  }

  /// Returns the first of two adjacent free ports, below the range that the system assigns.
  private static int freePorts() {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    for (int port = ThreadLocalRandom.current().nextInt(20_000, 30_000); ; port += 2) {
      try (var client = new ServerSocket(port, 1, loopback);
          var peer = new ServerSocket(port + 1, 1, loopback)) {
        return port;
      } catch (IOException inUse) {
        // Try the next pair.
      }
    }
  }
}
