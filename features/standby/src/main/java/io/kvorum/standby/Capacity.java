package io.kvorum.standby;

import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.server.member.config.MemberConfig;
import io.kvorum.server.member.config.Settings;
import java.util.OptionalLong;

/// The limits that the source's data must respect, so that clients can go on after a promotion.
/// Each check throws [StallException] with the flag to raise.
record Capacity(int maxKeyBytes, int maxRequestBytes, OptionalLong quotaBytes, HeapLimits heap) {
  /// Users and roles take several times their encoded size on the heap.
  private static final int AUTH_EXPANSION = 8;

  /// What a permission takes on the heap for each user who has it.
  private static final int GRANT_BYTES = 96;

  static Capacity of(MemberConfig config) {
    return new Capacity(
        config.get(Settings.MAX_KEY_BYTES),
        config.requestSizes().requestBytes(),
        config.quotaBytes(),
        HeapLimits.forCurrentJvm());
  }

  /// Returns the size of the largest response to accept, which is several times larger decoded.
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

  /// @param bytes what the `apply` thread has to remember of the puts of one revision
  void checkRevision(long bytes) {
    check(bytes, heap.heapBytes() / 8, "%d bytes of keys in one revision", "the heap size");
  }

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
