package io.kvorum.mvcc;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/// The union of some key ranges. Immutable.
public final class RangeSet implements Comparable<RangeSet> {
  public static final RangeSet ALL = of(List.of(KeyRange.all()));

  private static final Comparator<KeyRange> RANGE_ORDER =
      Comparator.comparing(KeyRange::start, KEY_ORDER)
          .thenComparing(range -> range.end().orElse(ByteString.EMPTY), KEY_ORDER);

  private final List<KeyRange> ranges; // in key order, with a gap between any two

  private RangeSet(List<KeyRange> ranges) {
    this.ranges = List.copyOf(ranges);
  }

  public static RangeSet of(Collection<KeyRange> ranges) {
    List<KeyRange> merged = new ArrayList<>();
    for (KeyRange next :
        ranges.stream()
            .filter(range -> !range.isEmpty())
            .sorted(Comparator.comparing(KeyRange::start, KEY_ORDER))
            .toList()) {
      if (merged.isEmpty() || endsBefore(merged.getLast(), next.start())) {
        merged.add(next);
      } else if (!reachesEndOf(merged.getLast(), next)) {
        merged.add(new KeyRange(merged.removeLast().start(), next.end()));
      }
    }
    return new RangeSet(merged);
  }

  private static boolean endsBefore(KeyRange range, ByteString key) {
    return range.end().isPresent() && KEY_ORDER.compare(range.end().get(), key) < 0;
  }

  private static boolean reachesEndOf(KeyRange range, KeyRange other) {
    return other.end().isPresent() ? !endsBefore(range, other.end().get()) : range.end().isEmpty();
  }

  /// Returns disjoint ranges, in key order.
  List<KeyRange> ranges() {
    return ranges;
  }

  public boolean contains(ByteString key) {
    int index = lastStartingBy(key);
    return index >= 0 && ranges.get(index).contains(key);
  }

  public boolean containsAll(RangeSet other) {
    for (KeyRange range : other.ranges) {
      int index = lastStartingBy(range.start());
      if (index < 0 || !reachesEndOf(ranges.get(index), range)) {
        return false;
      }
    }
    return true;
  }

  /// An arbitrary order, in which only sets with the same keys are equal.
  @Override
  public int compareTo(RangeSet other) {
    int order = Integer.compare(ranges.size(), other.ranges.size());
    for (int i = 0; order == 0 && i < ranges.size(); i++) {
      order = RANGE_ORDER.compare(ranges.get(i), other.ranges.get(i));
    }
    return order;
  }

  /// Returns the index of the last range that starts at or before `key`, or -1.
  private int lastStartingBy(ByteString key) {
    int low = -1;
    int high = ranges.size() - 1;
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      if (KEY_ORDER.compare(ranges.get(middle).start(), key) <= 0) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }
}
