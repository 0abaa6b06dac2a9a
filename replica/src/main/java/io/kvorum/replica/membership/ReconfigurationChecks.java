package io.kvorum.replica.membership;

/// Whether to reject membership changes that would cause quorum loss.
public enum ReconfigurationChecks {
  STRICT,
  OFF
}
