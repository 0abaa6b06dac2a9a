package io.kvorum.cli.mirror;

/// Ends a round of the [Mirror]. The next one compares all keys, and finds what has to be done.
final class ResyncException extends RuntimeException {
  private static final long serialVersionUID = 1;

  ResyncException(String reason) {
    super(reason, null, false, false);
  }
}
