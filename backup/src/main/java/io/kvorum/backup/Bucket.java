package io.kvorum.backup;

import java.nio.charset.StandardCharsets;

/// The buckets of a backup (spec/snapshot-file.md §3), in the order of their names. All exist, also
/// when they are empty.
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

  @SuppressWarnings("ImmutableEnumChecker") // nobody changes it
  private final byte[] name;

  Bucket(String name) {
    this.name = name.getBytes(StandardCharsets.US_ASCII);
  }

  /// The name in the file. Must not be changed.
  byte[] key() {
    return name;
  }
}
