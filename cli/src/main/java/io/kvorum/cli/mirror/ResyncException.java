package io.kvorum.cli.mirror;

/// Thrown to make the [Mirror] abandon its current attempt and start over with a full diff.
final class ResyncException extends RuntimeException {
  ResyncException(String reason) {
    super(reason, null, false, false);
  }
}
