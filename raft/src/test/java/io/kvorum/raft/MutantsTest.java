package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Checks that the mutants used by `raft/sim --mutants` still apply to the sources. If you change a
/// line that a mutant patches, update the mutant.
class MutantsTest {
  private static final Path DIRECTORY = Path.of("src", "test", "mutants");

  @Test
  void everyMutant_appliesToTheSources() throws IOException {
    List<Path> mutants;
    try (Stream<Path> files = Files.list(DIRECTORY)) {
      mutants = files.sorted().toList();
    }
    assertThat(mutants).isNotEmpty();

    for (Path mutant : mutants) {
      String source = "";
      for (String part : Files.readString(mutant).split("(?m)^(?=--- a/raft/|@@ )", -1)) {
        if (part.startsWith("--- a/raft/")) {
          source = Files.readString(Path.of(part.lines().findFirst().orElseThrow().substring(11)));
        } else if (part.startsWith("@@ ")) {
          assertThat(source).as("%s", mutant.getFileName()).contains(originalLines(part));
        }
      }
    }
  }

  /// The lines that a hunk expects in the file.
  private static String originalLines(String hunk) {
    return hunk.lines()
        .skip(1)
        .filter(line -> !line.startsWith("+"))
        .map(line -> line.isEmpty() ? line : line.substring(1))
        .collect(Collectors.joining("\n"));
  }
}
