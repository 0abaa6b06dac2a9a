package io.kvorum.replica.auth;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.ApplyBatch;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/// Remembers the key because of which a user was denied access to a lease.
///
/// Revoking a lease, or attaching a key to it, requires write permission on all of its keys. If the
/// user can write all but the last of a million, the denial takes a scan of all of them, and the
/// user can repeat the request at will. With this cache, a repetition only checks that the same key
/// is still attached and still forbidden. An entry is verified whenever it is used, so it never has
/// to be invalidated, and never changes an outcome.
///
/// Confined to the `apply` thread.
final class LeaseDenialCache {
  /// The cache is cleared when this much has been added to it.
  private static final int MAX_BYTES = 2 << 20;

  private static final int ENTRY_BYTES = 192;

  private final Map<Access, ByteString> forbiddenKeys =
      new TreeMap<>(Comparator.comparing(Access::lease).thenComparing(Access::user));
  private long addedBytes;

  private record Access(LeaseId lease, String user) {}

  /// Returns whether `isAllowed` holds for all keys that are attached to a lease.
  boolean allKeysAllowed(
      LeaseId lease, String user, Predicate<ByteString> isAllowed, ApplyBatch batch) {
    Access access = new Access(lease, user);
    ByteString suspect = forbiddenKeys.get(access);
    if (suspect != null && !isAllowed.test(suspect) && batch.isAttached(lease.value(), suspect)) {
      return false;
    }
    return batch.allAttachedKeysMatch(
        lease.value(),
        key -> {
          boolean isKeyAllowed = isAllowed.test(key);
          if (!isKeyAllowed) {
            remember(access, key);
          }
          return isKeyAllowed;
        });
  }

  private void remember(Access access, ByteString key) {
    if (addedBytes >= MAX_BYTES) {
      forbiddenKeys.clear();
      addedBytes = 0;
    }
    addedBytes += ENTRY_BYTES + 2L * access.user().length() + key.size();
    forbiddenKeys.put(access, key);
  }
}
