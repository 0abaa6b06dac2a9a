package io.kvorum.server.audit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Reads an audit log for assertions.
public final class AuditLines {
  private AuditLines() {}

  /// Returns the complete lines of a file, or none if it does not exist.
  public static List<String> read(Path file) {
    try {
      String text = Files.exists(file) ? Files.readString(file) : "";
      return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Removes the parts of a line that vary, the method's package, and the quotes.
  public static String abbreviate(String line) {
    return line.replaceFirst("^\\{\"time\":\"[^\"]+\",\"method\":\"[^/]+/(.*)}$", "$1")
        .replaceFirst("\"address\":\"127.0.0.1:\\d+\",", "")
        .replace("\"", "");
  }
}
