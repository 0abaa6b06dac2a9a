package io.kvorum.raft.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Runs every scenario file (spec/raft.md §5).
class ScenarioTest {
  private static final int SCENARIOS = 63;

  static List<String> scenarios() throws IOException, URISyntaxException {
    try (Stream<Path> files = Files.list(directory())) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".scenario"))
          .sorted()
          .toList();
    }
  }

  private static Path directory() throws URISyntaxException {
    return Path.of(Objects.requireNonNull(ScenarioTest.class.getResource("/scenarios")).toURI());
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void scenario_passes(String name) throws Exception {
    List<String> lines = Files.readAllLines(directory().resolve(name));
    World world = new World();
    int expectationCount = 0;
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i).replaceAll("(^|\\s)#.*", "").strip();
      // A line of equals signs begins another scenario in the same file.
      if (line.startsWith("====")) {
        world = new World();
      } else if (!line.isEmpty()) {
        expectationCount += line.startsWith("expect ") ? 1 : 0;
        execute(world, line, name + ":" + (i + 1));
      }
    }
    assertThat(expectationCount).as("expectations in %s", name).isPositive();
  }

  /// Every scenario listed in spec/raft.md §5, and every later one, has a file whose first line
  /// describes it.
  @Test
  void listedScenarios_allExist() throws Exception {
    List<String> files = scenarios();
    List<String> numbers = files.stream().map(name -> name.substring(0, 2)).toList();
    assertThat(numbers)
        .containsExactlyElementsOf(
            IntStream.rangeClosed(1, SCENARIOS).mapToObj("%02d"::formatted).toList());
    for (String name : files) {
      assertThat(Files.readAllLines(directory().resolve(name)).getFirst())
          .as(name)
          .matches("# raft-[A-Z]+[0-9]+.*");
    }
  }

  private static void execute(World world, String line, String location) {
    try {
      ScenarioLine scenarioLine = ScenarioLine.of(line);
      if (scenarioLine.at(0).equals("expect")) {
        new Expectations(world)
            .difference(scenarioLine.from(1))
            .ifPresent(difference -> {
              throw new AssertionError(difference);
            });
      } else {
        world.execute(scenarioLine);
      }
      world.invariantChecker.checkLogMatching();
    } catch (AssertionError | RuntimeException failure) {
      throw new AssertionError(location + ": " + line + "\n  " + failure.getMessage(), failure);
    }
  }
}
