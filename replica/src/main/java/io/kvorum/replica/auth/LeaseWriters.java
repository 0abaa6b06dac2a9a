package io.kvorum.replica.auth;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/// Remembers which users may write all keys of a lease. A user needs that right for each put that
/// attaches another key to it. Without this class, a lease with a million keys would make each such
/// put slow, for everybody who waits for the thread `apply`.
///
/// It only saves work: the answers are the same without it. Owned by the thread `apply`.
final class LeaseWriters {
  /// Beyond this number, everything is forgotten and found out again.
  private static final int MAX_LEASES = 10_000;

  private final Map<LeaseId, NavigableSet<String>> known = new TreeMap<>();

  /// Whether a user may write all keys of a lease.
  ///
  /// @param scan finds it out from the keys
  boolean contains(LeaseId lease, String user, BooleanSupplier scan) {
    NavigableSet<String> writers = known.get(lease);
    if (writers != null && writers.contains(user)) {
      return true;
    }
    if (!scan.getAsBoolean()) {
      return false;
    }
    if (known.size() >= MAX_LEASES) {
      known.clear();
    }
    known.computeIfAbsent(lease, key -> new TreeSet<>()).add(user);
    return true;
  }

  /// Another key may be attached to a lease. Users who may not write it are forgotten.
  void attaching(ByteString key, LeaseId lease, AuthState state) {
    NavigableSet<String> writers = known.get(lease);
    if (writers != null) {
      writers.removeIf(user -> !state.mayWrite(user, key));
    }
  }

  /// Users or roles have changed.
  void forgetAll() {
    known.clear();
  }
}
