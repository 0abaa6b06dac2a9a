package io.kvorum.raft.membership;

/// A member's permanent id, an unsigned number. The id of a removed member is never reused.
public record MemberId(long value) implements Comparable<MemberId> {
  @Override
  public int compareTo(MemberId other) {
    return Long.compareUnsigned(value, other.value);
  }

  /// Formats the id as unpadded lowercase hexadecimal, as etcd does.
  @Override
  public String toString() {
    return Long.toHexString(value);
  }
}
