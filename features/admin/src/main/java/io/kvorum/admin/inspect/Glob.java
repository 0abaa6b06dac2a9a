package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;

/// A wildcard pattern for whole keys (spec/admin.md §4.1). `*` matches any bytes, including
/// slashes, `?` matches one byte, and a backslash escapes the next byte.
///
/// Matching takes time proportional to the product of the two lengths at worst, and no memory.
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

  /// Returns whether the whole key matches.
  ///
  /// Trying every length for every star would take exponential time. Instead, a star first matches
  /// nothing. After a mismatch, the latest star takes one more byte, and matching resumes behind
  /// it. Earlier stars never have to be revisited, because the latest one can absorb whatever they
  /// could.
  ///
  /// For example, when `a*bc` is matched against `abxbc`, the star is empty at first, and `c` fails
  /// on `x`. The star then takes `b`, and `b` fails on `x`. Finally it takes `bx`, and the rest
  /// matches.
  boolean matches(ByteString key) {
    int next = 0; // the position in the pattern
    int afterStar = -1; // the position in the pattern after the latest star, if there was one
    int starEnd = 0; // the position in the key after the bytes that this star has taken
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
