package io.kvorum.e2e.guides;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Checks that every Java snippet in a document is an excerpt of an integration test in this
/// package or of `ContainersIT`, apart from whitespace.
class SnippetsTest {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", "."));
  private static final Path TESTS = ROOT.resolve("e2e/src/test/java/io/kvorum/e2e");
  private static final Pattern SNIPPET = Pattern.compile("(?s)```java(.*?)```");

  @ParameterizedTest
  @ValueSource(strings = {"README.md", "docs/develop/testing.md", "docs/develop/embedding.md"})
  void everySnippet_inDocument_isPartOfATest(String document) throws IOException {
    String examples = withoutWhitespace(readExamples());

    List<String> snippets =
        SNIPPET
            .matcher(Files.readString(ROOT.resolve(document)))
            .results()
            .map(match -> match.group(1))
            .toList();

    assertThat(snippets)
        .isNotEmpty()
        .filteredOn(snippet -> !examples.contains(withoutWhitespace(snippet)))
        .as("snippets that no test contains")
        .isEmpty();
  }

  private static String readExamples() throws IOException {
    StringBuilder examples =
        new StringBuilder(Files.readString(TESTS.resolve("clients/ContainersIT.java")));
    try (Stream<Path> files = Files.list(TESTS.resolve("guides"))) {
      for (Path file : files.filter(path -> path.toString().endsWith("IT.java")).toList()) {
        examples.append(Files.readString(file));
      }
    }
    return examples.toString();
  }

  private static String withoutWhitespace(String code) {
    return code.replaceAll("\\s", "");
  }
}
