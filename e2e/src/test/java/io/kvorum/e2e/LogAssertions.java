package io.kvorum.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/// Checks that a member's log is readable by operators who do not know Java.
public final class LogAssertions {
  private static final Pattern STACK_TRACE = Pattern.compile(",\"stacktrace\":\".*");

  /// Matches the default `toString` of objects and of `Optional`.
  private static final Pattern JAVA_INTERNALS = Pattern.compile("\\bOptional\\b|\\w@[0-9a-f]{5,}");

  private LogAssertions() {}

  /// Fails if any line of the member's output exposes Java internals.
  public static void assertNoJavaInternals(Path output) throws IOException {
    assertThat(
            Files.readAllLines(output).stream()
                .filter(line -> line.startsWith("{"))
                .map(line -> STACK_TRACE.matcher(line).replaceFirst(""))
                .filter(line -> JAVA_INTERNALS.matcher(line).find()))
        .as("log lines that expose Java internals")
        .isEmpty();
  }
}
