package io.kvorum.raft.snapshot;

import io.kvorum.common.Invariant;

/// A file in a snapshot. Name validation prevents it from escaping the snapshot directory.
public record SnapshotFile(String name, long sizeBytes) {
  private static final int MAX_NAME_LENGTH = 255;

  public SnapshotFile {
    Invariant.check(isValidName(name), "'%s' is not a valid file name", name);
    Invariant.check(sizeBytes >= 0, "file %s has a negative size: %d", name, sizeBytes);
  }

  /// Whether `name` consists only of letters, digits, `-`, `_` and `.`, and does not start with
  /// `.`.
  public static boolean isValidName(String name) {
    return !name.isEmpty()
        && name.length() <= MAX_NAME_LENGTH
        && name.charAt(0) != '.'
        && name.chars().allMatch(SnapshotFile::isNameCharacter);
  }

  private static boolean isNameCharacter(int c) {
    return (c >= 'a' && c <= 'z')
        || (c >= 'A' && c <= 'Z')
        || (c >= '0' && c <= '9')
        || c == '-'
        || c == '_'
        || c == '.';
  }
}
