package io.kvorum.standby;

import io.kvorum.replica.proto.storage.StandbyRecord;
import java.time.Duration;

/// Decides whether an operator's request to fence or commit is recent enough to carry out.
///
/// A request stays in the standby's replicated record, so it can outlive the `kvorum promote` that
/// made it. Suppose that the source is unreachable, and the operator gives up and kills the
/// command. When the source returns an hour later, the standby must not fence it, because nobody is
/// there to finish the promotion. Requests therefore lapse, and a running command keeps repeating
/// its own.
///
/// The record has only the log index of the latest request, and no time. But if that index has
/// grown between two looks at the record, the request has arrived between them, so it is recent if
/// the earlier look was.
final class PromotionRequests {
  /// The limit on both the time between two looks at the record, and the time from seeing a request
  /// to acting on it. If it were shorter than a few round trips to the source, no promotion could
  /// succeed. If it were much longer, the source could be fenced long after the operator has left.
  private static final Duration MAX_AGE = Duration.ofSeconds(5);

  private long seenIndex;
  private long seenNanos;

  /// Ignores any request that `record` already has.
  PromotionRequests(StandbyRecord record, long nowNanos) {
    this.seenIndex = record.getRequestIndex();
    this.seenNanos = nowNanos;
  }

  /// Returns whether a request has arrived since the previous call, and that call was recent. Each
  /// request is considered only once.
  boolean take(StandbyRecord record, long nowNanos) {
    boolean isNew = record.getRequestIndex() > seenIndex && isRecent(nowNanos);
    seenIndex = record.getRequestIndex();
    seenNanos = nowNanos;
    return isNew;
  }

  /// Returns whether the last call of [#take] was recent. Check this again just before acting on a
  /// request, because the calls to the source in between can be slow.
  boolean isRecent(long nowNanos) {
    return nowNanos - seenNanos < MAX_AGE.toNanos();
  }
}
