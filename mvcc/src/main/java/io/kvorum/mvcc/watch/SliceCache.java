package io.kvorum.mvcc.watch;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/// The slices that an event loop has read last. It keeps at least one, and further ones only if
/// they are small, as those of a few keys are.
final class SliceCache {
  /// A lookup compares the keys of each.
  private static final int MAX_SLICES = 16;

  private final long maxBytes;
  private final Deque<EncodedSlice> newestFirst = new ArrayDeque<>();

  SliceCache(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  void add(EncodedSlice slice) {
    newestFirst.addFirst(slice);
    long bytes = newestFirst.stream().mapToLong(EncodedSlice::bytes).sum();
    while (newestFirst.size() > MAX_SLICES || (newestFirst.size() > 1 && bytes > maxBytes)) {
      bytes -= newestFirst.removeLast().bytes();
    }
  }

  Optional<EncodedSlice> findFor(WatcherGroup group) {
    return newestFirst.stream().filter(slice -> slice.covers(group)).findFirst();
  }

  void clear() {
    newestFirst.clear();
  }
}
