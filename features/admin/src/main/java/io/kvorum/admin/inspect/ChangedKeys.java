package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.StoredVersion;
import io.kvorum.mvcc.VersionChain;
import java.util.Optional;
import java.util.function.Predicate;

/// A cursor over keys, in key order, that a scan keeps from one step to the next. It visits either
/// the keys that have changed since some revision, or all keys.
///
/// It stores only the key at which to resume. Each step supplies the ranges that the caller may
/// currently read, and the cursor skips everything else.
final class ChangedKeys {
  private KeyRange remaining;
  private boolean isDone;

  ChangedKeys() {
    this(KeyRange.all());
  }

  /// Starts at the beginning of `range`. The cursor does not reliably stop at the end of that
  /// range, so the visitor must ignore any keys beyond it.
  ChangedKeys(KeyRange range) {
    this.remaining = range;
  }

  /// Returns whether a key has the same value in both states, or is absent in both.
  static boolean isSame(Optional<StoredVersion> first, Optional<StoredVersion> second) {
    return (first.isPresent() && second.isPresent())
        ? first.get().hasSameValue(second.get())
        : (first.isEmpty() && second.isEmpty());
  }

  /// Visits the next keys that were put or deleted after revision `since`, until the visitor
  /// returns false or the step has done enough work. If `since` is 0, this visits every key.
  void advance(StoreScan.View view, long since, Predicate<VersionChain> visitor) {
    Optional<KeyRange> part = nextPart(view);
    Optional<ByteString> resumeKey =
        part.flatMap(range -> view.txn().versions().scanKeys(range, since, visitor).or(range::end));
    resumeKey.ifPresent(key -> remaining = new KeyRange(key, Optional.empty()));
    isDone = resumeKey.isEmpty() || nextPart(view).isEmpty();
  }

  /// Returns the first readable range that has not been visited yet.
  private Optional<KeyRange> nextPart(StoreScan.View view) {
    return view.readable().stream()
        .map(remaining::intersect)
        .filter(part -> !part.isEmpty())
        .findFirst();
  }

  long heapBytes() {
    return remaining.start().size();
  }

  boolean isDone() {
    return isDone;
  }
}
