package io.kvorum.e2e.nemesis;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/// Watches over a lock that many clients of this process take by turns: no two may have it at the
/// same time, and they must get it in the order in which they came. Safe for any thread.
final class LockReferee {
  private final List<Taken> holders = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  private final Map<String, Integer> turns = new TreeMap<>();
  private long lastToken;
  private long longestWaitNanos;

  /// A lock that a client has got.
  ///
  /// @param token the revision at which the client came; the fencing token
  /// @param isHeld whether the client still believes that it has the lock
  record Taken(String client, long token, BooleanSupplier isHeld, Runnable release) {}

  /// A client has got the lock. Returns false if it has lost it again before it could tell.
  synchronized boolean taken(Taken lock, long waitedNanos) {
    for (Taken other : holders) {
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
    longestWaitNanos = Math.max(longestWaitNanos, waitedNanos);
    turns.merge(lock.client(), 1, Integer::sum);
    holders.add(lock);
    return true;
  }

  /// A client is about to release the lock.
  synchronized void given(Taken lock) {
    holders.remove(lock);
  }

  /// How often each client has had the lock.
  synchronized Map<String, Integer> turns() {
    return Map.copyOf(turns);
  }

  synchronized long longestWaitNanos() {
    return longestWaitNanos;
  }

  synchronized List<String> violations() {
    return List.copyOf(violations);
  }
}
