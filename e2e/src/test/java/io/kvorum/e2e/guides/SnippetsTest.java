package io.kvorum.e2e.guides;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Checks that the snippets in the documents are excerpts of code that the build runs, apart from
/// whitespace and Maven versions.
class SnippetsTest {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", "."));
  private static final String SPRING_EXAMPLES = "spring-boot-starter/examples";

  static Stream<String> documents() throws IOException {
    try (Stream<Path> guides = Files.list(ROOT.resolve("docs/develop"))) {
      List<String> paths = guides.map(guide -> ROOT.relativize(guide).toString()).sorted().toList();
      return Stream.concat(Stream.of("README.md"), paths.stream());
    }
  }

  @ParameterizedTest
  @MethodSource("documents")
  void everyJavaSnippet_inDocument_isPartOfATest(String document) throws IOException {
    String tests =
        read("e2e/src/test/java/io/kvorum/e2e", "{guides/*IT.java,clients/ContainersIT.java}")
            + read("spring-boot-starter/src/test/java", "**IT.java")
            + read(SPRING_EXAMPLES, "*/src/**.java")
            + read("client-java/examples/src/main/java", "**.java");

    assertThat(snippets(document, "java"))
        .filteredOn(snippet -> !tests.contains(normalize(snippet)))
        .as("snippets that no test contains")
        .isEmpty();
  }

  @ParameterizedTest
  @MethodSource("documents")
  void everyDependencySnippet_inDocument_isPartOfAProject(String document) throws IOException {
    String projects =
        read("e2e/consumers/projects", "*/pom.xml")
            + read("e2e/pom.xml")
            + read(SPRING_EXAMPLES, "*/pom.xml");

    assertThat(snippets(document, "xml"))
        .filteredOn(snippet -> !projects.contains(normalize(snippet)))
        .as("snippets that no project contains")
        .isEmpty();
  }

  @ParameterizedTest
  @MethodSource("documents")
  void everyPropertiesSnippet_inDocument_isPartOfTheExample(String document) throws IOException {
    String properties = read(SPRING_EXAMPLES, "*/src/main/resources/application.properties");

    assertThat(snippets(document, "properties"))
        .filteredOn(snippet -> !properties.contains(normalize(snippet)))
        .as("snippets that the example does not contain")
        .isEmpty();
  }

  private static List<String> snippets(String document, String language) throws IOException {
    return Pattern.compile("(?s)```" + language + "(.*?)```")
        .matcher(Files.readString(ROOT.resolve(document)))
        .results()
        .map(match -> match.group(1))
        .toList();
  }

  private static String read(String directory, String glob) throws IOException {
    Path base = ROOT.resolve(directory);
    PathMatcher matcher = base.getFileSystem().getPathMatcher("glob:" + glob);
    StringBuilder contents = new StringBuilder();
    try (Stream<Path> files = Files.walk(base)) {
      for (Path file : files.filter(path -> matcher.matches(base.relativize(path))).toList()) {
        contents.append(Files.readString(file));
      }
    }
    // In a reader's project, Maven would silently skip a class whose name ends in IT.
    return normalize(contents.toString().replace("IT {", "Test {"));
  }

  private static String read(String file) throws IOException {
    return normalize(Files.readString(ROOT.resolve(file)));
  }

  private static String normalize(String code) {
    return code.replaceAll("\\s|<version>.*?</version>", "");
  }
}
