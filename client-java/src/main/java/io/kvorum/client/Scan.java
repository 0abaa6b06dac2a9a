package io.kvorum.client;

import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/// A range of keys as of one revision, in key order. Iteration reads one page at a time, so its
/// memory use is bounded and there is nothing to close. It throws [CompactedException] if the
/// revision is compacted before the last page has been read.
public interface Scan<K, V> extends Iterable<KeyValue<K, V>> {
  /// The revision of all pages. Watch from the next one to see every later change.
  long revision();

  default Stream<KeyValue<K, V>> stream() {
    return StreamSupport.stream(spliterator(), false);
  }
}
