package io.kvorum.server.service.kv;

import java.util.PriorityQueue;

/// An upper bound on the sum of any `limit` of the numbers that are added, in bounded memory. Not
/// thread-safe.
final class LargestSum {
  /// Beyond this many, each is assumed to be as large as the smallest that is tracked.
  private static final int MAX_TRACKED = 4_096;

  private final long limit;
  private final PriorityQueue<Integer> largest = new PriorityQueue<>();
  private long count;
  private long total;

  /// @param limit 0 or less for all of them
  LargestSum(long limit) {
    this.limit = limit;
  }

  void add(int number) {
    count++;
    total += number;
    if (largest.size() < Math.min(limit, MAX_TRACKED)) {
      largest.add(number);
    } else if (limit > 0 && number > largest.element()) {
      largest.remove();
      largest.add(number);
    }
  }

  long sum() {
    if (limit <= 0 || count <= limit) {
      return total;
    }
    long untracked = (limit - largest.size()) * largest.element();
    return Math.min(total, largest.stream().mapToLong(number -> number).sum() + untracked);
  }
}
