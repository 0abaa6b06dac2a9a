package io.kvorum.standby;

import java.time.Duration;

/// Adapts the next watch to what has ended the last one.
///
/// etcd takes quadratic time to split a response with many events, so fragments are requested only
/// after a response has been too large. A watch that has stalled may have been waiting for such a
/// split, so the next one gets twice as long.
final class WatchPolicy {
  private static final Duration MIN_TIMEOUT = Duration.ofSeconds(20);

  private boolean isFragmented;
  private Duration timeout = MIN_TIMEOUT;

  boolean isFragmented() {
    return isFragmented;
  }

  /// Returns how long a watch may deliver nothing although the source has later revisions.
  Duration timeout() {
    return timeout;
  }

  void onResponseTooLarge() {
    isFragmented = true;
  }

  void onStalled() {
    timeout = timeout.multipliedBy(2);
  }

  /// Returns whether the current watch should be replaced.
  boolean onCaughtUp() {
    boolean wasFragmented = isFragmented;
    isFragmented = false;
    timeout = MIN_TIMEOUT;
    return wasFragmented;
  }
}
