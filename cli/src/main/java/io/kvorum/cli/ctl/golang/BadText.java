package io.kvorum.cli.ctl.golang;

/// Thrown if a text cannot be parsed. The message is the one that Go gives.
public final class BadText extends RuntimeException {
  private static final long serialVersionUID = 1;

  public BadText(String message) {
    super(message, null, false, false);
  }
}
