package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import java.util.Comparator;

/// Compares keys in unsigned lexicographic order (etcd API: range bounds). Compares long keys a
/// word at a time, which is faster than protobuf's comparator if they have a common prefix.
public final class KeyOrder {
  public static final Comparator<ByteString> KEY_ORDER = KeyOrder::compare;

  /// Up to this length, comparing every byte takes less time than wrapping both keys in buffers.
  /// The bounds of a watched prefix, which each event is compared with, are often this short.
  private static final int MAX_SHORT_KEY_BYTES = 16;

  private KeyOrder() {}

  private static int compare(ByteString left, ByteString right) {
    int leftSize = left.size();
    int rightSize = right.size();
    int length = Math.min(leftSize, rightSize);
    int start =
        length <= MAX_SHORT_KEY_BYTES
            ? 0
            : left.asReadOnlyByteBuffer().mismatch(right.asReadOnlyByteBuffer());
    if (start < 0) {
      return 0;
    }
    for (int i = start; i < length; i++) {
      int order = Byte.compareUnsigned(left.byteAt(i), right.byteAt(i));
      if (order != 0) {
        return order;
      }
    }
    return Integer.compare(leftSize, rightSize);
  }
}
