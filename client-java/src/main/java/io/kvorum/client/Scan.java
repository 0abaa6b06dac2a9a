package io.kvorum.client;

import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/// A range of keys as of one revision, in key order. Nothing is read until the scan is first used,
/// which fixes its revision. Iteration reads one page at a time, so its memory use is bounded and
/// there is nothing to close. It throws [ClientException] if a read fails, and in particular with
/// `COMPACTED` if the revision is compacted before the last page has been read.
///
/// A scan can be iterated more than once. An iterator that has thrown remains usable: it retries a
/// page that it could not read, and skips a key that it could not decode. A scan that is derived
/// from a used one has the same revision.
public interface Scan<K, V> extends Iterable<KeyValue<K, V>> {
  /// The revision of all pages. Watch from the next one to see every later change.
  long revision();

  /// Returns a scan that ends after `maxKeys` keys, and reads no more than those.
  ///
  /// @throws IllegalArgumentException if `maxKeys` is not positive
  Scan<K, V> limit(long maxKeys);

  /// Returns a scan in the opposite order. A limit counts from its start, whichever method is
  /// called first. etcd sorts the whole remaining range for each page in descending order.
  Scan<K, V> reversed();

  /// Returns the keys, without transferring their values.
  Stream<K> keys();

  default Stream<KeyValue<K, V>> stream() {
    int characteristics = Spliterator.ORDERED | Spliterator.NONNULL;
    return StreamSupport.stream(
        Spliterators.spliteratorUnknownSize(iterator(), characteristics), false);
  }
}
