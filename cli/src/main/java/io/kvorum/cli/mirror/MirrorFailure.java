package io.kvorum.cli.mirror;

/// Ends the mirror. The message says why, and what helps.
public final class MirrorFailure extends RuntimeException {
  private static final long serialVersionUID = 1;

  MirrorFailure(String message) {
    super(message, null, false, false);
  }
}
