package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Verifies the traceability table in `docs/internals/raft.md`: every class exists, and every test
/// cites its requirement.
class RequirementsTest {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final Pattern ROW =
      Pattern.compile("\\| (raft-[A-Z]+[0-9]+) \\| (.+) \\| (.+) \\|");

  private final Map<String, Path> sources = new TreeMap<>();

  @Test
  void everyRequirement_isCitedByItsListedTests() throws IOException {
    collect(ROOT.resolve("raft/src"));
    collect(ROOT.resolve("replica/src"));
    collect(ROOT.resolve("kvserver/src"));
    List<String> problems = new ArrayList<>();
    Set<String> requirements = new HashSet<>();
    for (String line : Files.readAllLines(ROOT.resolve("docs/internals/raft.md"))) {
      var row = ROW.matcher(line);
      if (row.matches()) {
        if (!requirements.add(row.group(1))) {
          problems.add(row.group(1) + ": listed twice");
        }
        for (String file : row.group(2).split(", ", -1)) {
          if (!sources.containsKey(file)) {
            problems.add(row.group(1) + ": no file " + file);
          }
        }
        for (String test : row.group(3).split(", ", -1)) {
          if (!cites(test, row.group(1))) {
            problems.add(row.group(1) + ": not cited by " + test);
          }
        }
      }
    }

    assertThat(problems).isEmpty();
    assertThat(requirements).hasSizeGreaterThan(90);
  }

  /// Indexes files by class name or scenario number.
  private void collect(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String name = file.getFileName().toString();
        if (name.endsWith(".java")) {
          sources.put(name.replace(".java", ""), file);
        } else if (name.endsWith(".scenario")) {
          sources.put(name.substring(0, name.indexOf('-')), file);
        }
      }
    }
  }

  private boolean cites(String test, String requirement) throws IOException {
    Path source = sources.get(test);
    return source != null
        && Pattern.compile("\\b" + requirement + "(?![0-9A-Z])")
            .matcher(Files.readString(source))
            .find();
  }
}
