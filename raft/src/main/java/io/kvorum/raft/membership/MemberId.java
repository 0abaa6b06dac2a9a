package io.kvorum.raft.membership;

/// A member's permanent ID, an unsigned integer. The ID of a removed member is never reused.
public record MemberId(long value) implements Comparable<MemberId> {
  @Override
  public int compareTo(MemberId other) {
    return Long.compareUnsigned(value, other.value);
  }

  /// Formats the ID as unpadded lowercase hexadecimal, as etcd does.
  @Override
  public String toString() {
    return Long.toHexString(value);
  }
}
