package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import java.util.Comparator;

/// Compares keys in unsigned lexicographic order (etcd API: range bounds). Compares a word at a
/// time, which is faster than protobuf's comparator for keys with a common prefix.
public final class KeyOrder {
  public static final Comparator<ByteString> KEY_ORDER = KeyOrder::compare;

  private KeyOrder() {}

  private static int compare(ByteString left, ByteString right) {
    int mismatch = left.asReadOnlyByteBuffer().mismatch(right.asReadOnlyByteBuffer());
    if (mismatch < 0) {
      return 0;
    }
    if (mismatch == left.size() || mismatch == right.size()) {
      return Integer.compare(left.size(), right.size());
    }
    return Byte.compareUnsigned(left.byteAt(mismatch), right.byteAt(mismatch));
  }
}
