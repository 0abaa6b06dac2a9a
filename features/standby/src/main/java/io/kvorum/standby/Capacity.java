package io.kvorum.standby;

import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.server.config.KvorumSettings;
import io.kvorum.server.config.MemberConfig;
import java.util.OptionalLong;

/// Checks that the source's data fits the standby. Each check throws [StallException] with a
/// message that says which limit to raise.
///
/// The state machine applies every step that it is given, so the leader has to check before it
/// proposes one. Keys, values, and the total size must be within the standby's flags, or clients
/// could not keep writing after a promotion. Leases, users, and the keys of one revision must fit
/// in the heap, or applying the step would crash every member, and again after each restart.
record Capacity(int maxKeyBytes, int maxRequestBytes, OptionalLong quotaBytes, HeapLimits heap) {
  /// About how many times their encoded size users and roles take on the heap.
  private static final int AUTH_EXPANSION = 8;

  /// The heap that one permission takes for each user who has it through a role.
  private static final int GRANT_BYTES = 96;

  static Capacity of(MemberConfig config) {
    return new Capacity(
        config.get(KvorumSettings.MAX_KEY_BYTES),
        config.requestSizes().requestBytes(),
        config.quotaBytes(),
        HeapLimits.forCurrentJvm());
  }

  /// Returns the size of the largest response to accept from the source. That is a small fraction
  /// of the heap, because a response is several times larger once it is decoded, but always enough
  /// for one value of the maximum size.
  int maxResponseBytes() {
    return (int)
        Math.min(Integer.MAX_VALUE, Math.max(heap.heapBytes() / 64, maxRequestBytes + (2L << 20)));
  }

  void check(KeyValue kv) {
    check(kv.getKey().size(), maxKeyBytes, "a key of %d bytes", "--max-key-bytes");
    check(kv.getValue().size(), maxRequestBytes, "a value of %d bytes", "--max-request-bytes");
  }

  void checkSize(long bytes) {
    check(bytes, quotaBytes.orElse(Long.MAX_VALUE), "%d bytes of data", "--quota-backend-bytes");
  }

  void checkLeases(long count) {
    check(count, heap.maxLeases(), "%d leases", "the heap size");
  }

  /// @param bytes the heap that the `apply` thread needs to replay one revision, as estimated by
  ///   [RevisionBatcher]
  void checkRevision(long bytes) {
    check(bytes, heap.heapBytes() / 8, "%d bytes of keys in one revision", "the heap size");
  }

  /// @param count the number of permissions of all users, in which a role counts once for each user
  ///   who has it
  void checkGrants(long count) {
    check(count, heap.heapBytes() / 4 / GRANT_BYTES, "%d permissions of users", "the heap size");
  }

  void checkAuth(long bytes) {
    check(
        bytes,
        heap.maxAuthBytes() / AUTH_EXPANSION,
        "%d bytes of users and roles",
        "the heap size");
  }

  private static void check(long actual, long limit, String subject, String setting) {
    if (actual > limit) {
      throw new StallException(
          "the source has %s, but the standby allows %d; raise %s on all of its members"
              .formatted(subject.replace("%d", Long.toString(actual)), limit, setting));
    }
  }
}
