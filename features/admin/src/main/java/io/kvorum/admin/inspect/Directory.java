package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import java.util.Optional;

/// Groups the keys of a prefix into children, as a file system does (spec/admin.md §3.3). A child
/// is either a single key, or a subdirectory, which is named by the common prefix of its keys.
/// Children sort in the same order as their keys. For example, in the directory `/app/`:
///
/// ```
/// key               child
/// /app/color        /app/color
/// /app/users/ann    /app/users/
/// /app/users/bob    /app/users/
/// ```
///
/// @param separators the bytes that end the name of a subdirectory
record Directory(ByteString prefix, ByteString separators) {
  private static final ByteString SLASH = ByteString.copyFromUtf8("/");
  private static final ByteString SLASH_OR_COLON = ByteString.copyFromUtf8("/:");

  /// Returns the directory of a prefix. The default separator is a slash. If the prefix has no
  /// slash, a colon is also a separator, as in `session:17`. After a slash, a colon is usually part
  /// of a name or an address.
  ///
  /// @param separator empty for the default
  /// @throws io.grpc.StatusRuntimeException if the separator is longer than one byte
  static Directory of(ByteString prefix, ByteString separator) {
    if (separator.size() > 1) {
      throw StoreScan.invalid("the separator is longer than one byte");
    }
    ByteString detected = contains(prefix, SLASH.byteAt(0)) ? SLASH : SLASH_OR_COLON;
    return new Directory(prefix, separator.isEmpty() ? detected : separator);
  }

  private static boolean contains(ByteString bytes, byte wanted) {
    for (int i = 0; i < bytes.size(); i++) {
      if (bytes.byteAt(i) == wanted) {
        return true;
      }
    }
    return false;
  }

  KeyRange range() {
    return KeyRange.prefix(prefix);
  }

  /// Returns the child that contains a key of this directory.
  ByteString childOf(ByteString key) {
    for (int i = prefix.size(); i < key.size() - 1; i++) {
      if (contains(separators, key.byteAt(i))) {
        // A substring would keep the whole key in memory.
        return ByteString.copyFrom(key.substring(0, i + 1).asReadOnlyByteBuffer());
      }
    }
    return key;
  }

  boolean isSubdirectory(ByteString child) {
    return child.size() > prefix.size() && contains(separators, child.byteAt(child.size() - 1));
  }

  KeyRange keysOf(ByteString child) {
    return isSubdirectory(child) ? KeyRange.prefix(child) : KeyRange.single(child);
  }

  /// Returns the keys of the children that sort after `name`, which does not have to be a child.
  KeyRange keysAfter(ByteString name) {
    KeyRange skipped = name.startsWith(prefix) ? keysOf(childOf(name)) : KeyRange.single(name);
    return skipped
        .end()
        .map(end -> range().intersect(new KeyRange(end, Optional.empty())))
        .orElse(new KeyRange(prefix, Optional.of(prefix)));
  }
}
