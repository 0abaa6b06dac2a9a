package io.kvorum.raft.peer;

import java.io.IOException;

/// Thrown when the known-peers file cannot be used. Without it, a peer that has lost its disk would
/// go undetected, so the member must not start. The file is left unmodified.
public final class UnusableKnownPeersException extends IOException {
  private final boolean isCorrupt;

  UnusableKnownPeersException(String message) {
    this(message, false);
  }

  private UnusableKnownPeersException(String message, boolean isCorrupt) {
    super(message);
    this.isCorrupt = isCorrupt;
  }

  static UnusableKnownPeersException corrupt(String message) {
    return new UnusableKnownPeersException(message, true);
  }

  /// Returns whether the file is damaged, as opposed to having another format or owner.
  public boolean isCorrupt() {
    return isCorrupt;
  }
}
