package io.kvorum.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/// Checks that a member's log is readable by operators who do not know Java.
public final class LogAssertions {
  private static final Pattern STACK_TRACE = Pattern.compile(",\"stacktrace\":\".*");

  /// Matches qualified class names and Java's default string forms.
  private static final Pattern JAVA_INTERNALS =
      Pattern.compile(
          String.join(
              "|",
              "(?:[a-z]\\w*\\.){2,}[A-Z]", // java.io.IOException
              "[A-Z]\\w*\\[", // TimedOut[cause=NONE]
              "\\bOptional\\b",
              "\\bPT[0-9.]+[HMS]", // Duration
              "<unresolved>|\"/[0-9.]+:\\d", // InetSocketAddress
              "\\w@[0-9a-f]{5,}")); // Object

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
