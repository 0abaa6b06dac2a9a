package io.kvorum.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/// Checks that the log lines of a member are written for operators, who do not know Java.
public final class OperatorWords {
  private static final Pattern STACK_TRACE = Pattern.compile(",\"stacktrace\":\".*");

  /// Matches the default `toString` of objects and of `Optional`.
  private static final Pattern JAVA = Pattern.compile("\\bOptional\\b|\\w@[0-9a-f]{5,}");

  private OperatorWords() {}

  /// Fails with the lines of a member's output that contain such text.
  public static void assertIn(Path output) throws IOException {
    assertThat(
            Files.readAllLines(output).stream()
                .filter(line -> line.startsWith("{"))
                .map(line -> STACK_TRACE.matcher(line).replaceFirst(""))
                .filter(line -> JAVA.matcher(line).find()))
        .as("log lines that only a Java developer understands")
        .isEmpty();
  }
}
