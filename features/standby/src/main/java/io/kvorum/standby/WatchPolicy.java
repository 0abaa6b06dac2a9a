package io.kvorum.standby;

import java.time.Duration;

/// Chooses the options of the next watch, based on how the last one ended. Confined to the
/// `standby` thread.
///
/// A watch that is far behind can get a response that is larger than the standby accepts. The
/// source can split responses into *fragments*, but etcd takes quadratic time to split one with
/// many events. Fragments are therefore requested only after a response has been too large, and
/// only until the standby has caught up.
///
/// A watch that stays silent may be broken, or may be waiting for such a split. It is replaced
/// after a timeout, which doubles each time, so that even a slow split eventually gets to finish.
final class WatchPolicy {
  /// The initial timeout. A much shorter one would abandon a source that is merely busy, and each
  /// new watch costs a comparison of all keys. A much longer one would let a broken watch add that
  /// much lag.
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

  /// Returns to the initial options. Returns true if the current watch uses fragments, and so
  /// should be replaced with one that does not.
  boolean onCaughtUp() {
    boolean wasFragmented = isFragmented;
    isFragmented = false;
    timeout = MIN_TIMEOUT;
    return wasFragmented;
  }
}
