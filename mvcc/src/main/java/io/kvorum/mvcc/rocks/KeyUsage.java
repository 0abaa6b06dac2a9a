package io.kvorum.mvcc.rocks;

/// A number of live keys and their size.
///
/// @param bytes the total length of the keys and their uncompressed values
public record KeyUsage(long keys, long bytes) {
  public static final KeyUsage ZERO = new KeyUsage(0, 0);

  public KeyUsage plus(KeyUsage other) {
    return new KeyUsage(keys + other.keys, bytes + other.bytes);
  }

  public KeyUsage minus(KeyUsage other) {
    return new KeyUsage(keys - other.keys, bytes - other.bytes);
  }
}
