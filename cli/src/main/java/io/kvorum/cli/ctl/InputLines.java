package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.golang.Quoted;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Reads lines from the standard input, and splits a line into words as a shell does.
final class InputLines {
  private final InputStream input;

  InputLines(InputStream input) {
    this.input = input;
  }

  /// The next line without its line break. Returns nothing at the end of the input; a last line
  /// without a line break is ignored.
  Optional<String> next() throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    int next = input.read();
    while (next >= 0 && next != '\n') {
      line.write(next);
      next = input.read();
    }
    return next < 0 ? Optional.empty() : Optional.of(line.toString(StandardCharsets.ISO_8859_1));
  }

  /// Splits a line at spaces outside of quotes. Within double quotes, Go's escape sequences are
  /// decoded.
  static List<String> words(String line) {
    List<String> words = new ArrayList<>();
    int at = 0;
    while (at < line.length()) {
      char first = line.charAt(at);
      int end = endOfWord(line, at);
      if (end < 0) {
        at++; // a space, or a quote that is never closed
        continue;
      }
      String word = line.substring(at, end);
      words.add(
          switch (first) {
            case '"' -> Quoted.unquote(word);
            case '\'' -> word.substring(1, word.length() - 1);
            default -> word;
          });
      at = end;
    }
    return words;
  }

  private static int endOfWord(String line, int at) {
    char first = line.charAt(at);
    if (first == '"') {
      return Quoted.end(line, at);
    }
    if (first == '\'') {
      int closing = line.indexOf('\'', at + 1);
      return closing < 0 ? -1 : closing + 1;
    }
    int end = at;
    while (end < line.length() && !isSpace(line.charAt(end))) {
      end++;
    }
    return end == at ? -1 : end;
  }

  static boolean isSpace(char character) {
    return character == ' ' || (character >= '\t' && character <= '\r');
  }
}
