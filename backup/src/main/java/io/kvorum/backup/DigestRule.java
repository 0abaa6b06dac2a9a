package io.kvorum.backup;

/// What the SHA-256 at the end of a backup is used for.
public enum DigestRule {
  /// The file must have one, and it must fit.
  DEMANDED,
  /// A file without one is accepted, such as a database that was copied from etcd's data directory.
  CHECKED_IF_PRESENT,
  /// It is not looked at.
  IGNORED
}
