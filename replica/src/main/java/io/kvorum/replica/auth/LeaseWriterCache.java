package io.kvorum.replica.auth;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/// Caches which users can write all keys of a lease. Every put that attaches a key to the lease
/// requires that permission; without the cache, each such put to a lease with a million keys would
/// stall the `apply` thread for all clients.
///
/// The cache never changes the outcome of a check. Confined to the `apply` thread.
final class LeaseWriterCache {
  /// The cache is cleared when this much has been added to it.
  private static final int MAX_BYTES = 2 << 20;

  private static final int ENTRY_BYTES = 192;

  private final Map<LeaseId, NavigableSet<String>> writersByLease = new TreeMap<>();
  private long addedBytes;

  /// Returns whether a user can write all keys of a lease.
  ///
  /// @param scan computes the result from the keys on a cache miss
  boolean canWriteAll(LeaseId lease, String user, BooleanSupplier scan) {
    NavigableSet<String> writers = writersByLease.get(lease);
    if (writers != null && writers.contains(user)) {
      return true;
    }
    if (!scan.getAsBoolean()) {
      return false;
    }
    if (addedBytes >= MAX_BYTES) {
      invalidateAll();
    }
    addedBytes += ENTRY_BYTES + 2L * user.length();
    writersByLease.computeIfAbsent(lease, key -> new TreeSet<>()).add(user);
    return true;
  }

  /// Called when a key might be attached to the lease. Evicts the users that cannot write that key.
  void onAttach(ByteString key, LeaseId lease, AuthState state) {
    NavigableSet<String> writers = writersByLease.get(lease);
    if (writers != null) {
      writers.removeIf(user -> !state.canWrite(user, key));
    }
  }

  /// Clears the cache after a change to users or roles.
  void invalidateAll() {
    writersByLease.clear();
    addedBytes = 0;
  }
}
