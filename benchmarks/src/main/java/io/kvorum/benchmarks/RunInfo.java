package io.kvorum.benchmarks;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;

/// The circumstances of a benchmark run.
///
/// @param baseline the version of the server that Kvorum is compared with
public record RunInfo(String date, String commit, String machine, String baseline) {
  /// Describes a run that begins now. The checkout can change before a long one ends.
  ///
  /// @param etcd the path of the program
  public static RunInfo capture(String etcd) throws IOException {
    return new RunInfo(
        LocalDate.now(ZoneOffset.UTC).toString(),
        readCommit(),
        describeMachine(),
        readFirstLine(etcd, "--version"));
  }

  private static String readCommit() throws IOException {
    String output = readFirstLine("git", "-C", root().toString(), "rev-parse", "--short", "HEAD");
    return output.matches("[0-9a-f]+") ? output : "unknown commit";
  }

  /// Runs a command and returns the first line of its output.
  public static String readFirstLine(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return output.lines().findFirst().orElse("");
  }

  /// Returns the root directory of the checkout.
  public static Path root() {
    return Path.of(System.getProperty("kvorum.root", "."));
  }

  private static String describeMachine() throws IOException {
    String memory = Files.readAllLines(Path.of("/proc/meminfo")).getFirst().replaceAll("\\D", "");
    return "%d cores, %d GB, Java %s"
        .formatted(
            Runtime.getRuntime().availableProcessors(),
            Math.ceilDiv(Long.parseLong(memory), 1L << 20),
            Runtime.version().feature());
  }
}
