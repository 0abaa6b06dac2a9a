package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;

/// A pattern for whole keys (spec/admin.md §4.1). Matching takes at most the product of the two
/// lengths in time, and no memory.
record Glob(ByteString pattern) {
  /// @throws io.grpc.StatusRuntimeException if the pattern ends in the middle of an escape
  Glob {
    for (int i = 0; i < pattern.size(); i++) {
      if (pattern.byteAt(i) == '\\' && ++i == pattern.size()) {
        throw StoreScan.invalid("a glob ends with a backslash");
      }
    }
  }

  /// Returns a range with every key that can match.
  KeyRange range() {
    int length = 0;
    while (length < pattern.size() && "*?\\".indexOf(pattern.byteAt(length)) < 0) {
      length++;
    }
    return KeyRange.prefix(pattern.substring(0, length));
  }

  /// After a mismatch, only the latest star has to take another byte.
  boolean matches(ByteString key) {
    int next = 0;
    int afterStar = -1;
    int starEnd = 0;
    for (int i = 0; i < key.size(); ) {
      if (next < pattern.size() && pattern.byteAt(next) == '*') {
        afterStar = ++next;
        starEnd = i;
      } else if (next < pattern.size() && accepts(next, key.byteAt(i))) {
        next += pattern.byteAt(next) == '\\' ? 2 : 1;
        i++;
      } else if (afterStar >= 0) {
        next = afterStar;
        i = ++starEnd;
      } else {
        return false;
      }
    }
    while (next < pattern.size() && pattern.byteAt(next) == '*') {
      next++;
    }
    return next == pattern.size();
  }

  private boolean accepts(int position, byte actual) {
    byte expected = pattern.byteAt(position);
    return expected == '?'
        || actual == (expected == '\\' ? pattern.byteAt(position + 1) : expected);
  }
}
