package io.kvorum.raft.peer;

import java.io.IOException;

/// Thrown when the known-peers file cannot be used. Without it, a peer that has lost its disk would
/// go undetected, so the member must not start. The file is left unmodified.
public final class UnusableKnownPeersException extends IOException {
  UnusableKnownPeersException(String message) {
    super(message);
  }
}
