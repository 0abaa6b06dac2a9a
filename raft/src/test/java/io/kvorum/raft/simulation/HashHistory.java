package io.kvorum.raft.simulation;

import java.util.NavigableMap;
import java.util.TreeMap;

/// The recent state hashes of a process, at indexes that all members share (raft-S12).
final class HashHistory {
  private static final int INTERVAL = 8;
  private static final int CAPACITY = 16;

  private final TreeMap<Long, Long> hashes = new TreeMap<>();

  /// The stored data is known not to match these hashes.
  boolean isDisproved;

  void onApplied(KvState state) {
    if (state.appliedIndex() % INTERVAL == 0) {
      hashes.put(state.appliedIndex(), state.stateHash());
      if (hashes.size() > CAPACITY) {
        hashes.pollFirstEntry();
      }
    }
  }

  /// Forgets the hashes of a state that a snapshot has replaced.
  void clear() {
    hashes.clear();
    isDisproved = false;
  }

  /// Returns the hashes by index. The current one is included, so that idle members can compare.
  NavigableMap<Long, Long> report(KvState current) {
    NavigableMap<Long, Long> report = new TreeMap<>(hashes);
    report.put(current.appliedIndex(), current.stateHash());
    return report;
  }
}
