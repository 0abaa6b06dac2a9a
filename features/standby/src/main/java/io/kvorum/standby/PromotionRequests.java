package io.kvorum.standby;

import io.kvorum.replica.proto.storage.StandbyRecord;
import java.time.Duration;

/// Picks out the requests to fence or commit that have only just arrived. An older one may come
/// from a command that has since ended, whereas a running command repeats its request.
final class PromotionRequests {
  private static final Duration MAX_AGE = Duration.ofSeconds(5);

  private long seenIndex;
  private long seenNanos;

  /// Ignores any request that `record` already has.
  PromotionRequests(StandbyRecord record, long nowNanos) {
    this.seenIndex = record.getRequestIndex();
    this.seenNanos = nowNanos;
  }

  /// Returns whether a request has arrived since the previous call, and that call was recent.
  boolean take(StandbyRecord record, long nowNanos) {
    boolean isNew = record.getRequestIndex() > seenIndex && isRecent(nowNanos);
    seenIndex = record.getRequestIndex();
    seenNanos = nowNanos;
    return isNew;
  }

  /// Returns whether the last call of [#take] was recent.
  boolean isRecent(long nowNanos) {
    return nowNanos - seenNanos < MAX_AGE.toNanos();
  }
}
