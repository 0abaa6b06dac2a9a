package io.kvorum.cli.ctl;

import java.io.InputStream;
import java.io.PrintStream;

/// The standard streams of the process. They carry bytes, not characters.
record Streams(InputStream input, PrintStream output, PrintStream errors) {
  /// Writes what is buffered. The output comes first, so that errors follow it on a terminal.
  void flush() {
    output.flush();
    errors.flush();
  }
}
