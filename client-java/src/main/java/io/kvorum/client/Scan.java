package io.kvorum.client;

import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/// A range of keys as of one revision, in key order. Iteration reads one page at a time, so its
/// memory use is bounded and there is nothing to close. It throws [CompactedException] if the
/// revision is compacted before the last page has been read.
///
/// A scan can be iterated more than once. An iterator that has thrown remains usable: it retries a
/// page that it could not read, and skips a key that it could not decode.
public interface Scan<K, V> extends Iterable<KeyValue<K, V>> {
  /// The revision of all pages. Watch from the next one to see every later change.
  long revision();

  default Stream<KeyValue<K, V>> stream() {
    int characteristics = Spliterator.ORDERED | Spliterator.NONNULL;
    return StreamSupport.stream(
        Spliterators.spliteratorUnknownSize(iterator(), characteristics), false);
  }
}
