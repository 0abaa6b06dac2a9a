package io.kvorum.backup;

import java.nio.charset.StandardCharsets;

/// The buckets of a backup (spec/snapshot-file.md §3), in name order. All are written, even if
/// empty.
enum Bucket {
  ALARM("alarm"),
  AUTH("auth"),
  AUTH_ROLES("authRoles"),
  AUTH_USERS("authUsers"),
  CLUSTER("cluster"),
  KEY("key"),
  LEASE("lease"),
  MEMBERS("members"),
  MEMBERS_REMOVED("members_removed"),
  META("meta");

  @SuppressWarnings("ImmutableEnumChecker") // never modified
  private final byte[] name;

  Bucket(String name) {
    this.name = name.getBytes(StandardCharsets.US_ASCII);
  }

  /// Returns the bucket's name in the file. Callers must not modify it.
  byte[] key() {
    return name;
  }
}
