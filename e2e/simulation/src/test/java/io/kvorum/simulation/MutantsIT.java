package io.kvorum.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks that the mutants of `e2e/sim --mutants` and `e2e/nemesis --mutants`, which only the full
/// tier runs, still fit the sources. If you change something that a mutant uses, update the mutant.
@Tag("full")
class MutantsIT {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root"));
  private static final String PATCHED_FILE = "+++ b/";

  @Test
  void everyMutant_appliedToTheSources_compiles(@TempDir Path directory) throws IOException {
    ThrowingConsumer<Path> compiles =
        mutant -> compile(mutant, directory.resolve(mutant.getFileName()));

    assertThat(mutants()).isNotEmpty().allSatisfy(compiles);
  }

  private static List<Path> mutants() throws IOException {
    try (Stream<Path> ofSimulator = Files.list(ROOT.resolve("e2e/simulation/src/test/mutants"));
        Stream<Path> ofNemesis = Files.list(ROOT.resolve("e2e/src/test/mutants"))) {
      return Stream.concat(ofSimulator, ofNemesis).sorted().toList();
    }
  }

  private static void compile(Path mutant, Path directory) throws Exception {
    List<String> arguments = new ArrayList<>(List.of("-proc:none", "-d", directory.toString()));
    for (String line : Files.readAllLines(mutant)) {
      if (line.startsWith(PATCHED_FILE)) {
        String file = line.substring(PATCHED_FILE.length());
        Path copy = directory.resolve(file);
        Files.createDirectories(copy.getParent());
        arguments.add(Files.copy(ROOT.resolve(file), copy).toString());
      }
    }

    Process patch =
        new ProcessBuilder("patch", "-p1", "-d", directory.toString())
            .redirectInput(mutant.toFile())
            .redirectErrorStream(true)
            .start();
    String report = new String(patch.getInputStream().readAllBytes(), UTF_8);
    assertThat(patch.waitFor()).as("%s", report).isZero();

    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    int status =
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, errors, arguments.toArray(String[]::new));
    assertThat(status).as("%s", errors.toString(UTF_8)).isZero();
  }
}
