package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.OptionalProgram;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/// Runs a locally installed program.
///
/// @param command the command line, without arguments
record ExternalProgram(List<String> command, Path directory, Map<String, String> environment) {
  private static final Duration TIMEOUT = Duration.ofMinutes(4);

  ExternalProgram {
    command = List.copyOf(command);
    environment = Map.copyOf(environment);
  }

  static ExternalProgram of(Path executable, Path directory) {
    return new ExternalProgram(List.of(executable.toString()), directory, Map.of());
  }

  /// Finds the program `name`, or skips the test with installation instructions.
  static ExternalProgram required(String name, String installHint, Path directory) {
    return of(OptionalProgram.onPath(name, installHint).require(), directory);
  }

  /// Finds the current etcdctl, or skips the test.
  static ExternalProgram etcdctl(Path directory) {
    return of(OptionalProgram.ETCDCTL.require(), directory);
  }

  /// Returns the packaged `kvorum ctl` of this checkout.
  static ExternalProgram kvorumCtl(Path directory) {
    Path root = Path.of(System.getProperty("kvorum.root", ".")).toAbsolutePath();
    return new ExternalProgram(
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-Xshare:auto",
            // The first run writes a class data archive, which speeds up later runs.
            "-XX:-PrintWarnings", // the JVM warns whenever it cannot use the archive
            "-XX:+AutoCreateSharedArchive",
            "-XX:SharedArchiveFile=" + root.resolve("target/ctl-classes.jsa"),
            "-Xlog:disable",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-cp",
            root.resolve("cli/target/dist/lib/kvorum.jar").toString(),
            "io.kvorum.cli.ctl.Ctl"),
        directory,
        Map.of());
  }

  ExternalProgram with(String variable, String value) {
    Map<String, String> more = new TreeMap<>(environment);
    more.put(variable, value);
    return new ExternalProgram(command, directory, more);
  }

  /// The exit status and the combined stdout and stderr of a run.
  record Outcome(int status, String output) {}

  /// Runs the program to completion with empty stdin.
  Outcome run(String... arguments) throws IOException, InterruptedException {
    return run("", List.of(arguments));
  }

  Outcome run(String input, List<String> arguments) throws IOException, InterruptedException {
    Path output = Files.createTempFile(directory, "output", ".txt");
    Process process = start(output, arguments);
    writeStdin(input, process);
    awaitExit(process);
    return new Outcome(process.exitValue(), Files.readString(output));
  }

  private static void writeStdin(String input, Process process) {
    try (var standardInput = process.getOutputStream()) {
      standardInput.write(input.getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      // The program exited without reading its input. The test checks its status and output.
    }
  }

  private void awaitExit(Process process) throws IOException, InterruptedException {
    if (!process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      process.destroyForcibly();
      throw new IOException(command + " did not end in " + TIMEOUT);
    }
  }

  /// The exit status, stdout and stderr of a run, one `char` per byte.
  record CapturedOutput(int status, String output, String errors) {}

  /// Like [#run(String, List)], but captures stdout and stderr separately.
  CapturedOutput runCapturing(String input, List<String> arguments)
      throws IOException, InterruptedException {
    return runCapturing(arguments, (process, output) -> writeStdin(input, process));
  }

  /// Like [#runCapturing(String, List)], but keeps stdin open until the program exits.
  CapturedOutput runWithOpenInput(String input, List<String> arguments)
      throws IOException, InterruptedException {
    return runCapturing(
        arguments,
        (process, output) -> {
          process.getOutputStream().write(input.getBytes(StandardCharsets.UTF_8));
          process.getOutputStream().flush();
          process.onExit().join();
        });
  }

  /// Interrupts the program, like Ctrl-C, after its first output.
  CapturedOutput runUntilOutput(List<String> arguments) throws IOException, InterruptedException {
    return runCapturing(
        arguments,
        (process, output) -> {
          while (Files.size(output) == 0 && process.isAlive()) {
            TimeUnit.MILLISECONDS.sleep(10);
          }
          List<String> interrupt = List.of("kill", "-INT", Long.toString(process.pid()));
          new ProcessBuilder(interrupt).start().onExit().join();
        });
  }

  private interface Interaction {
    void interact(Process process, Path output) throws IOException, InterruptedException;
  }

  private CapturedOutput runCapturing(List<String> arguments, Interaction interaction)
      throws IOException, InterruptedException {
    Path output = Files.createTempFile(directory, "output", ".txt");
    Path errors = Files.createTempFile(directory, "errors", ".txt");
    Process process =
        builder(arguments)
            .redirectErrorStream(false)
            .redirectOutput(output.toFile())
            .redirectError(errors.toFile())
            .start();
    interaction.interact(process, output);
    awaitExit(process);
    return new CapturedOutput(
        process.exitValue(),
        Files.readString(output, StandardCharsets.ISO_8859_1),
        Files.readString(errors, StandardCharsets.ISO_8859_1));
  }

  /// Starts the program so that the caller can read its output. The caller must stop it.
  Process startReadable(List<String> arguments) throws IOException {
    return builder(arguments).start();
  }

  private Process start(Path output, List<String> arguments) throws IOException {
    return builder(arguments).redirectOutput(output.toFile()).start();
  }

  private ProcessBuilder builder(List<String> arguments) {
    List<String> commandLine = new ArrayList<>(command);
    commandLine.addAll(arguments);
    ProcessBuilder builder = new ProcessBuilder(commandLine);
    builder.directory(directory.toFile());
    builder.environment().putAll(environment);
    return builder.redirectErrorStream(true);
  }

  /// Runs the program and fails on a nonzero exit status.
  String runChecked(String... arguments) throws IOException, InterruptedException {
    Outcome outcome = run(arguments);
    assertThat(outcome.status())
        .as("%s %s:%n%s", command, List.of(arguments), outcome.output())
        .isZero();
    return outcome.output();
  }
}
