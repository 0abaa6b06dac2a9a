package io.kvorum.lease;

/// A lease ID: any nonzero value. Client-chosen IDs can be negative.
public record LeaseId(long value) implements Comparable<LeaseId> {
  /// Orders IDs by signed value.
  @Override
  public int compareTo(LeaseId other) {
    return Long.compare(value, other.value);
  }

  /// Formats the ID as etcd's logs and tools do: lowercase hexadecimal, without padding.
  @Override
  public String toString() {
    return Long.toHexString(value);
  }
}
