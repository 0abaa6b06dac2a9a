package io.kvorum.replica.command;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;

/// A set of keys stored as disjoint `[start, end)` spans. Adjacent spans are merged. Must be built
/// by a single thread; can then be read from any thread.
public final class KeySpans {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  private final TreeMap<ByteString, ByteString> endByStart = new TreeMap<>(KEY_ORDER);

  /// The start of the unbounded span, if there is one.
  private Optional<ByteString> unboundedStart = Optional.empty();

  /// Adds an API key range: just `key` if `rangeEnd` is empty, all keys >= `key` if `rangeEnd` is a
  /// single zero byte, and `[key, rangeEnd)` otherwise.
  public void add(ByteString key, ByteString rangeEnd) {
    if (rangeEnd.equals(ZERO)) {
      addUnbounded(key);
    } else {
      addSpan(key, rangeEnd.isEmpty() ? key.concat(ZERO) : rangeEnd);
    }
  }

  /// Adds all keys in `other`, in time proportional to its number of spans.
  public void addAll(KeySpans other) {
    other.endByStart.forEach(this::addSpan);
    other.unboundedStart.ifPresent(this::addUnbounded);
  }

  public int spanCount() {
    return endByStart.size() + (unboundedStart.isPresent() ? 1 : 0);
  }

  public boolean contains(ByteString key) {
    if (isInUnboundedSpan(key)) {
      return true;
    }
    Map.Entry<ByteString, ByteString> span = endByStart.floorEntry(key);
    return span != null && KEY_ORDER.compare(key, span.getValue()) < 0;
  }

  /// Returns whether the set contains every key in a range. An empty range is contained only if its
  /// start key is.
  public boolean containsAll(KeyRange range) {
    if (isInUnboundedSpan(range.start())) {
      return true;
    }
    Map.Entry<ByteString, ByteString> span = endByStart.floorEntry(range.start());
    if (span == null || KEY_ORDER.compare(range.start(), span.getValue()) >= 0) {
      return false;
    }
    return isInUnboundedSpan(span.getValue())
        || range.end().filter(end -> KEY_ORDER.compare(end, span.getValue()) <= 0).isPresent();
  }

  /// Returns the parts of `range` that are in the set, as disjoint, non-empty ranges in key order.
  public List<KeyRange> intersect(KeyRange range) {
    List<KeyRange> parts = new ArrayList<>();
    KeyRange bounded = range.intersect(new KeyRange(ByteString.EMPTY, unboundedStart));
    endByStart.forEach(
        (start, end) -> parts.add(bounded.intersect(new KeyRange(start, Optional.of(end)))));
    unboundedStart.ifPresent(
        start -> parts.add(range.intersect(new KeyRange(start, Optional.empty()))));
    parts.removeIf(KeyRange::isEmpty);
    return parts;
  }

  private boolean isInUnboundedSpan(ByteString key) {
    return unboundedStart.isPresent() && KEY_ORDER.compare(key, unboundedStart.get()) >= 0;
  }

  /// Returns whether the set contains any of `keys`. Iterates over the smaller of the two.
  public boolean containsAny(NavigableSet<ByteString> keys) {
    if (keys.size() <= spanCount()) {
      return keys.stream().anyMatch(this::contains);
    }
    if (isInUnboundedSpan(keys.last())) {
      return true;
    }
    for (Map.Entry<ByteString, ByteString> span : endByStart.entrySet()) {
      ByteString first = keys.ceiling(span.getKey());
      if (first != null && KEY_ORDER.compare(first, span.getValue()) < 0) {
        return true;
      }
    }
    return false;
  }

  private void addUnbounded(ByteString start) {
    if (unboundedStart.isEmpty() || KEY_ORDER.compare(start, unboundedStart.get()) < 0) {
      unboundedStart = Optional.of(start);
    }
  }

  private void addSpan(ByteString start, ByteString end) {
    if (KEY_ORDER.compare(start, end) >= 0) {
      return;
    }
    ByteString first = start;
    ByteString last = end;
    Map.Entry<ByteString, ByteString> overlapping = endByStart.floorEntry(last);
    while (overlapping != null && KEY_ORDER.compare(overlapping.getValue(), first) >= 0) {
      first = min(first, overlapping.getKey());
      last = max(last, overlapping.getValue());
      endByStart.remove(overlapping.getKey());
      overlapping = endByStart.floorEntry(last);
    }
    endByStart.put(first, last);
  }

  private static ByteString min(ByteString a, ByteString b) {
    return KEY_ORDER.compare(a, b) <= 0 ? a : b;
  }

  private static ByteString max(ByteString a, ByteString b) {
    return KEY_ORDER.compare(a, b) >= 0 ? a : b;
  }
}
