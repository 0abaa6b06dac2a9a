package io.kvorum.mvcc;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.KeyLayout;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A half-open key range, in unsigned lexicographic order.
///
/// @param end the exclusive upper bound; empty if unbounded
public record KeyRange(ByteString start, Optional<ByteString> end) {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  /// Creates a range from a request's `key` and `rangeEnd` (etcd API: range bounds). An empty end
  /// selects the single key, a single zero byte means unbounded, and an end at or below the key
  /// yields an empty range.
  public static KeyRange of(ByteString key, ByteString rangeEnd) {
    if (rangeEnd.isEmpty()) {
      return single(key);
    }
    return new KeyRange(key, rangeEnd.equals(ZERO) ? Optional.empty() : Optional.of(rangeEnd));
  }

  public static KeyRange single(ByteString key) {
    return new KeyRange(key, Optional.of(key.concat(ZERO)));
  }

  /// Returns the range of all keys.
  public static KeyRange all() {
    return new KeyRange(ByteString.EMPTY, Optional.empty());
  }

  /// Returns the range of the keys that start with `prefix`.
  public static KeyRange prefix(ByteString prefix) {
    for (int i = prefix.size() - 1; i >= 0; i--) {
      if (prefix.byteAt(i) != (byte) 0xff) {
        byte[] end = prefix.substring(0, i + 1).toByteArray();
        end[i]++;
        return new KeyRange(prefix, Optional.of(ByteString.copyFrom(end)));
      }
    }
    return new KeyRange(prefix, Optional.empty());
  }

  /// Returns the keys that are in both ranges. The result can be empty.
  public KeyRange intersect(KeyRange other) {
    boolean endsFirst =
        other.end.isEmpty()
            || (end.isPresent() && KEY_ORDER.compare(end.get(), other.end.get()) < 0);
    return new KeyRange(
        KEY_ORDER.compare(start, other.start) > 0 ? start : other.start,
        endsFirst ? end : other.end);
  }

  /// Returns whether the range cannot contain any key.
  public boolean isEmpty() {
    return end.isPresent() && KEY_ORDER.compare(start, end.get()) >= 0;
  }

  public boolean isSingleKey() {
    if (end.isEmpty()) {
      return false;
    }
    ByteString bound = end.get();
    return bound.size() == start.size() + 1
        && bound.byteAt(start.size()) == 0
        && bound.startsWith(start);
  }

  public boolean contains(ByteString key) {
    return KEY_ORDER.compare(start, key) <= 0
        && (end.isEmpty() || KEY_ORDER.compare(key, end.get()) < 0);
  }

  /// Returns the subrange strictly after `key`.
  public KeyRange after(ByteString key) {
    return new KeyRange(key.concat(ZERO), end);
  }

  byte[] startBytes() {
    return start.toByteArray();
  }

  /// Returns the upper bound for the storage layer, or `null` if unbounded.
  byte @Nullable [] endBytes() {
    return end.isPresent() ? end.get().toByteArray() : null;
  }

  /// Like [#contains(ByteString)], but on the raw byte arrays used by the storage layer.
  static boolean contains(byte[] startBytes, byte @Nullable [] endBytes, byte[] key) {
    return !KeyLayout.isBefore(key, startBytes) && KeyLayout.isBefore(key, endBytes);
  }
}
