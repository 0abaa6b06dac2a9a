package io.kvorum.replica.membership;

/// Whether membership changes that would cost the cluster its quorum are rejected.
public enum ReconfigurationChecks {
  STRICT,
  OFF
}
