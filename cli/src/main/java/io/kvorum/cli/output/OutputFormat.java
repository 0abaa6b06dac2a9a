package io.kvorum.cli.output;

import java.io.PrintStream;

/// The values of `--write-out`.
public enum OutputFormat {
  SIMPLE,
  JSON,
  FIELDS,
  TABLE;

  /// Creates a printer for this format.
  ///
  /// @param out must encode text as UTF-8
  /// @param hex the value of `--hex`
  public Printer printer(PrintStream out, PrintStream err, boolean hex) {
    return switch (this) {
      case SIMPLE -> new SimplePrinter(out, err, hex);
      case JSON -> new JsonPrinter(out, hex);
      case FIELDS -> new FieldsPrinter(out, hex);
      case TABLE -> new TablePrinter(out);
    };
  }
}
