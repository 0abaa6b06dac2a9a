package io.kvorum.cli.ctl.form;

import java.io.PrintStream;
import java.util.Optional;

/// Finds output forms by their names.
public final class Forms {
  private Forms() {}

  /// Returns the form with this name, if there is one.
  ///
  /// @param errors where the form `simple` reports unhealthy endpoints
  /// @param isHex the value of `--hex`
  public static Optional<Form> named(
      String name, PrintStream output, PrintStream errors, boolean isHex) {
    return switch (name) {
      case "simple" -> Optional.of(new SimpleForm(output, errors, isHex, false));
      case "fields" -> Optional.of(new FieldsForm(output, isHex));
      case "json" -> Optional.of(new JsonForm(output, isHex));
      case "protobuf" -> Optional.of(new ProtobufForm(output));
      case "table" -> Optional.of(new TableForm(output));
      default -> Optional.empty();
    };
  }
}
