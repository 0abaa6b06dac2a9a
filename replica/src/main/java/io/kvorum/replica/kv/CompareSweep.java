package io.kvorum.replica.kv;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.Projection;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.Compare.CompareTarget;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Evaluates any number of range compares in a single pass over the union of their ranges, in
/// O((keys + compares) log compares) time and with one chunk of keys in memory.
///
/// A compare is active from the first key in its range until it fails or its range ends. Active
/// compares are grouped by target and operator, and sorted by operand within a group. A key that
/// fails any compare in a group also fails the one with the lowest operand, the highest operand, or
/// (for `NOT_EQUAL`) the operand equal to the key's field, so only those three need to be tested.
final class CompareSweep {
  private static final int CHUNK_KEYS = 256;
  private static final long CHUNK_BYTES = 256 << 10;

  /// Orders range ends, treating an absent end as unbounded.
  private static final Comparator<Optional<ByteString>> END_ORDER =
      Comparator.comparing(end -> end.orElse(null), Comparator.nullsLast(KEY_ORDER));

  private final Set<Compare> failed = Collections.newSetFromMap(new IdentityHashMap<>());

  @SuppressWarnings("HashCollisions") // a group is a pair of enum constants
  private final Map<Group, NavigableMap<Operand, Bucket>> active = new LinkedHashMap<>();

  private final Queue<RangeCompare> byEnd =
      new PriorityQueue<>(Comparator.comparing(entry -> entry.range().end(), END_ORDER));

  private CompareSweep() {}

  private record RangeCompare(Compare compare, KeyRange range) {
    Group group() {
      return new Group(compare.getTarget(), compare.getResult());
    }
  }

  private record Group(CompareTarget target, CompareResult operator) {}

  /// The active compares in a group that have the same operand, and therefore the same result.
  private record Bucket(Compare representative, Set<Compare> compares) {}

  /// The numeric or byte-string operand of a compare.
  private record Operand(long number, ByteString value) implements Comparable<Operand> {
    static Operand of(Compare compare) {
      return of(
          compare.getTarget(),
          new StoredKeyValue(
              compare.getKey(),
              compare.getValue(),
              compare.getCreateRevision(),
              compare.getModRevision(),
              compare.getVersion(),
              compare.getLease()));
    }

    static Operand of(CompareTarget target, StoredKeyValue kv) {
      return switch (target) {
        case VERSION -> new Operand(kv.version(), ByteString.EMPTY);
        case CREATE -> new Operand(kv.createRevision(), ByteString.EMPTY);
        case MOD -> new Operand(kv.modRevision(), ByteString.EMPTY);
        case LEASE -> new Operand(kv.lease(), ByteString.EMPTY);
        case VALUE -> new Operand(0, kv.value());
        case UNRECOGNIZED -> new Operand(0, ByteString.EMPTY);
      };
    }

    @Override
    public int compareTo(Operand other) {
      int order = Long.compare(number, other.number);
      return order != 0 ? order : KEY_ORDER.compare(value, other.value);
    }
  }

  /// Returns the failed compares as an identity set. An empty range is treated as a single missing
  /// key.
  static Set<Compare> findFailures(
      List<Compare> compares, Function<RangeQuery, RangeCursor> cursors, Runnable yieldHook) {
    CompareSweep sweep = new CompareSweep();
    List<RangeCompare> sorted = new ArrayList<>();
    for (Compare compare : compares) {
      sorted.add(new RangeCompare(compare, KeyRange.of(compare.getKey(), compare.getRangeEnd())));
    }
    sorted.sort(Comparator.comparing(entry -> entry.range().start(), KEY_ORDER));
    Deque<RangeCompare> remaining = new ArrayDeque<>(sorted);
    while (!remaining.isEmpty()) {
      Deque<RangeCompare> overlapping = new ArrayDeque<>();
      KeyRange union = remaining.element().range();
      do {
        RangeCompare next = remaining.remove();
        overlapping.add(next);
        if (END_ORDER.compare(next.range().end(), union.end()) > 0) {
          union = new KeyRange(union.start(), next.range().end());
        }
      } while (!remaining.isEmpty() && union.contains(remaining.element().range().start()));
      Projection projection =
          CompareEvaluator.projectionFor(overlapping.stream().map(RangeCompare::compare).toList());
      sweep.scan(
          cursors.apply(RangeQuery.all(union).withProjection(projection)), overlapping, yieldHook);
    }
    return sweep.failed;
  }

  /// @param pending the compares within the cursor's range, sorted by start key
  private void scan(RangeCursor cursor, Deque<RangeCompare> pending, Runnable yieldHook) {
    while (!cursor.isExhausted() && !(pending.isEmpty() && active.isEmpty())) {
      yieldHook.run();
      for (StoredKeyValue kv : cursor.next(CHUNK_KEYS, CHUNK_BYTES)) {
        advanceTo(kv.key(), pending);
        active.forEach((group, buckets) -> evaluate(kv, group.target(), buckets));
      }
      active.values().removeIf(Map::isEmpty);
    }
    pending.forEach(this::evaluateMissingKey);
    active.clear();
    byEnd.clear();
  }

  private void advanceTo(ByteString key, Deque<RangeCompare> pending) {
    while (!byEnd.isEmpty() && !byEnd.element().range().contains(key)) {
      deactivate(byEnd.remove());
    }
    while (!pending.isEmpty() && KEY_ORDER.compare(pending.element().range().start(), key) <= 0) {
      RangeCompare next = pending.remove();
      if (next.range().contains(key)) {
        activate(next);
      } else {
        evaluateMissingKey(next);
      }
    }
  }

  private void activate(RangeCompare entry) {
    byEnd.add(entry);
    active
        .computeIfAbsent(entry.group(), key -> new TreeMap<>())
        .computeIfAbsent(
            Operand.of(entry.compare()),
            k -> new Bucket(entry.compare(), Collections.newSetFromMap(new IdentityHashMap<>(1))))
        .compares()
        .add(entry.compare());
  }

  private void deactivate(RangeCompare entry) {
    NavigableMap<Operand, Bucket> buckets = active.get(entry.group());
    if (buckets != null) {
      buckets.computeIfPresent(
          Operand.of(entry.compare()),
          (key, bucket) -> {
            bucket.compares().remove(entry.compare());
            return bucket.compares().isEmpty() ? null : bucket;
          });
    }
  }

  private void evaluate(
      StoredKeyValue kv, CompareTarget target, NavigableMap<Operand, Bucket> buckets) {
    while (!buckets.isEmpty() && failIfMismatched(buckets.firstEntry().getValue(), kv)) {
      buckets.pollFirstEntry();
    }
    while (!buckets.isEmpty() && failIfMismatched(buckets.lastEntry().getValue(), kv)) {
      buckets.pollLastEntry();
    }
    Operand actual = Operand.of(target, kv);
    if (failIfMismatched(buckets.get(actual), kv)) {
      buckets.remove(actual);
    }
  }

  /// Marks the bucket's compares as failed if the key does not satisfy them.
  private boolean failIfMismatched(@Nullable Bucket bucket, StoredKeyValue kv) {
    if (bucket == null || CompareEvaluator.matches(bucket.representative(), kv)) {
      return false;
    }
    failed.addAll(bucket.compares());
    return true;
  }

  private void evaluateMissingKey(RangeCompare entry) {
    if (!CompareEvaluator.matchesMissingKey(entry.compare())) {
      failed.add(entry.compare());
    }
  }
}
