package io.kvorum.server.admission;

import java.util.Arrays;
import java.util.List;

/// A few lease IDs, most recently used first. Not thread-safe.
final class RecentLeases {
  static final int CAPACITY = 10;

  private long[] ids = {};

  /// Moves a lease to the front, evicting the least recently used one if necessary.
  void touch(long id) {
    int index = 0;
    while (index < ids.length && ids[index] != id) {
      index++;
    }
    if (index == ids.length && ids.length < CAPACITY) {
      ids = Arrays.copyOf(ids, ids.length + 1);
    }
    System.arraycopy(ids, 0, ids, 1, Math.min(index, ids.length - 1));
    ids[0] = id;
  }

  List<Long> toList() {
    return Arrays.stream(ids).boxed().toList();
  }
}
