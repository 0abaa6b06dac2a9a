package io.kvorum.cli.ctl.form;

/// Thrown if an answer cannot be printed in the requested form.
public final class NoSuchForm extends RuntimeException {
  private static final long serialVersionUID = 1;

  NoSuchForm(String message) {
    super(message, null, false, false);
  }
}
