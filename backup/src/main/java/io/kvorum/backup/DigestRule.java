package io.kvorum.backup;

/// Controls verification of a backup's trailing SHA-256 digest.
public enum DigestRule {
  /// The digest must be present and must match.
  DEMANDED,
  /// The digest is optional, as for a database copied from an etcd data directory.
  CHECKED_IF_PRESENT,
  /// The digest is not checked.
  IGNORED
}
