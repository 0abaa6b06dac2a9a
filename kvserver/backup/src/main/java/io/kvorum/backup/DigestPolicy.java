package io.kvorum.backup;

/// Controls verification of a backup's trailing SHA-256 digest.
public enum DigestPolicy {
  /// The digest must be present and must match.
  REQUIRED,
  /// The digest is optional, as for a database copied from an etcd data directory.
  CHECKED_IF_PRESENT,
  /// The digest is not checked.
  IGNORED
}
