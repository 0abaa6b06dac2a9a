package io.kvorum.mvcc;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;

/// Remembers the latest counts of ranges at past revisions, which never change (mvcc-N4).
///
/// Each page of a list asks for the number of keys from its own start to the end of the list. That
/// is the previous page's count, less the keys in between, however much has been written since.
///
/// Thread-safe.
final class PastCounts {
  /// For a reader whose revisions can still be rolled back.
  static final PastCounts NONE = new PastCounts(0);

  /// Holds the latest page of some thousands of lists.
  static final long DEFAULT_BYTES = 1 << 20;

  private static final int ENTRY_OVERHEAD_BYTES = 256;

  /// Ranges with the same revision and end are adjacent.
  private static final Comparator<Key> ORDER =
      Comparator.comparingLong((Key key) -> key.revision().main())
          .thenComparingInt(key -> key.revision().sub())
          .thenComparing(key -> key.range().end().orElse(ByteString.EMPTY), KEY_ORDER)
          .thenComparing(key -> key.range().start(), KEY_ORDER);

  private final long maxBytes;
  private final NavigableMap<Key, Long> counts = new TreeMap<>(ORDER);
  private final Queue<Key> oldestFirst = new ArrayDeque<>();
  private long bytes;

  private record Key(Revision revision, KeyRange range) {
    long heapBytes() {
      return (long) ENTRY_OVERHEAD_BYTES
          + range.start().size()
          + range.end().map(ByteString::size).orElse(0);
    }
  }

  /// The number of keys from `start` to the end of a range.
  record Count(ByteString start, long keys) {}

  PastCounts(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /// Returns the count of the smallest range that has the same end, and includes `range`.
  synchronized Optional<Count> findEnclosing(Revision revision, KeyRange range) {
    Map.Entry<Key, Long> found = counts.floorEntry(new Key(revision, range));
    return found != null
            && found.getKey().revision().equals(revision)
            && found.getKey().range().end().equals(range.end())
        ? Optional.of(new Count(found.getKey().range().start(), found.getValue()))
        : Optional.empty();
  }

  /// @param range must not be empty
  void add(Revision revision, KeyRange range, long keys) {
    if (new Key(revision, range).heapBytes() <= maxBytes / 16) {
      // The bounds can be slices of a large request, which they would keep on the heap.
      add(
          new Key(revision, new KeyRange(copy(range.start()), range.end().map(PastCounts::copy))),
          keys);
    }
  }

  synchronized void clear() {
    counts.clear();
    oldestFirst.clear();
    bytes = 0;
  }

  private static ByteString copy(ByteString bytes) {
    return ByteString.copyFrom(bytes.asReadOnlyByteBuffer());
  }

  private synchronized void add(Key key, long keys) {
    if (counts.put(key, keys) == null) {
      oldestFirst.add(key);
      bytes += key.heapBytes();
    }
    while (bytes > maxBytes) {
      Key oldest = oldestFirst.remove();
      counts.remove(oldest);
      bytes -= oldest.heapBytes();
    }
  }
}
