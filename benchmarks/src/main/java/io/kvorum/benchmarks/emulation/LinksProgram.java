package io.kvorum.benchmarks.emulation;

import io.kvorum.benchmarks.RunInfo;
import io.kvorum.e2e.Processes;
import java.io.IOException;
import java.nio.file.Path;

/// The program in `e2e/links`.
final class LinksProgram {
  private LinksProgram() {}

  /// Builds the program, which requires Go, and returns its path.
  static String build() throws IOException {
    Path root = RunInfo.root().toAbsolutePath();
    String program = root.resolve("target/links/links").toString();
    Processes.run("go", "build", "-C", root.resolve("e2e/links").toString(), "-o", program, ".");
    return program;
  }
}
