package io.kvorum.client.core;

import com.google.protobuf.ByteString;
import java.util.Comparator;

/// A key or range of keys, encoded as in the etcd API. An empty `end` selects the single key `key`;
/// a single zero byte selects all keys from `key` onward; any other `end` selects `[key, end)`.
public record RequestRange(ByteString key, ByteString end) {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  public static RequestRange key(ByteString key) {
    return new RequestRange(key, ByteString.EMPTY);
  }

  public static RequestRange key(String key) {
    return key(ByteString.copyFromUtf8(key));
  }

  /// All keys that start with `prefix`. An empty prefix matches all keys.
  public static RequestRange prefix(ByteString prefix) {
    return prefix.isEmpty() ? from(ZERO) : new RequestRange(prefix, prefixEnd(prefix));
  }

  public static RequestRange prefix(String prefix) {
    return prefix(ByteString.copyFromUtf8(prefix));
  }

  /// All keys greater than or equal to `start`.
  public static RequestRange from(ByteString start) {
    return new RequestRange(start, ZERO);
  }

  /// All keys in `[start, end)`.
  public static RequestRange between(ByteString start, ByteString end) {
    return new RequestRange(start, end);
  }

  public static RequestRange all() {
    return from(ZERO);
  }

  public boolean contains(ByteString other) {
    if (end.isEmpty()) {
      return key.equals(other);
    }
    Comparator<ByteString> order = ByteString.unsignedLexicographicalComparator();
    return order.compare(key, other) <= 0 && (end.equals(ZERO) || order.compare(other, end) < 0);
  }

  /// Returns the smallest key greater than `key`.
  public static ByteString successor(ByteString key) {
    return key.concat(ZERO);
  }

  /// Returns the smallest key greater than all keys that start with `prefix`, by incrementing the
  /// last byte below 0xFF and dropping the rest.
  private static ByteString prefixEnd(ByteString prefix) {
    int last = prefix.size() - 1;
    while (last >= 0 && prefix.byteAt(last) == (byte) 0xFF) {
      last--;
    }
    if (last < 0) {
      return ZERO;
    }
    byte[] end = prefix.substring(0, last + 1).toByteArray();
    end[last]++;
    return ByteString.copyFrom(end);
  }
}
