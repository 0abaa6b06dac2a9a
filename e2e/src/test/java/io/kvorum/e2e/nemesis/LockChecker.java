package io.kvorum.e2e.nemesis;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/// Checks mutual exclusion and FIFO order for a lock contended by clients in this process.
/// Thread-safe.
final class LockChecker {
  private final List<HeldLock> holders = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  private final Map<String, Integer> acquisitions = new TreeMap<>();
  private long lastToken;
  private long maxWaitNanos;

  /// An acquired lock.
  ///
  /// @param token the fencing token: the revision at which the client joined the queue
  /// @param isHeld whether the client still believes it holds the lock
  record HeldLock(String client, long token, BooleanSupplier isHeld, Runnable release) {}

  /// Records an acquisition. Returns false if the client has already lost the lock.
  synchronized boolean onAcquired(HeldLock lock, long waitedNanos) {
    for (HeldLock other : holders) {
      if (other.isHeld().getAsBoolean()) {
        violations.add("%s got the lock while %s had it".formatted(lock, other));
      }
    }
    holders.clear();
    if (!lock.isHeld().getAsBoolean()) {
      return false;
    }
    if (lock.token() <= lastToken) {
      violations.add("%s got the lock after the token %d".formatted(lock, lastToken));
    }
    lastToken = lock.token();
    maxWaitNanos = Math.max(maxWaitNanos, waitedNanos);
    acquisitions.merge(lock.client(), 1, Integer::sum);
    holders.add(lock);
    return true;
  }

  /// Records that a client is about to release the lock.
  synchronized void onReleasing(HeldLock lock) {
    holders.remove(lock);
  }

  /// Returns the number of acquisitions per client.
  synchronized Map<String, Integer> acquisitions() {
    return Map.copyOf(acquisitions);
  }

  synchronized long maxWaitNanos() {
    return maxWaitNanos;
  }

  synchronized List<String> violations() {
    return List.copyOf(violations);
  }
}
