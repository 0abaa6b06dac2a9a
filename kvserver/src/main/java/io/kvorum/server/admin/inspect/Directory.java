package io.kvorum.server.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import java.util.Optional;

/// Groups the keys of a prefix into children (spec/admin.md §3.3). A child is named by its key, or
/// by the common prefix of its keys. Children sort in the same order as their keys.
record Directory(ByteString prefix, byte separator) {
  KeyRange range() {
    return KeyRange.prefix(prefix);
  }

  /// Returns the child that contains a key of this directory.
  ByteString childOf(ByteString key) {
    for (int i = prefix.size(); i < key.size() - 1; i++) {
      if (key.byteAt(i) == separator) {
        // A substring would keep the whole key in memory.
        return ByteString.copyFrom(key.substring(0, i + 1).asReadOnlyByteBuffer());
      }
    }
    return key;
  }

  boolean isSubdirectory(ByteString child) {
    return child.size() > prefix.size() && child.byteAt(child.size() - 1) == separator;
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
