package io.kvorum.cli.output;

/// Thrown if the selected format cannot represent a command's result.
public final class UnsupportedFormatException extends RuntimeException {
  public UnsupportedFormatException() {
    super("this command does not support the selected output format", null, false, false);
  }
}
