package io.kvorum.client;

import java.time.Duration;
import java.util.Optional;

/// A fair counting semaphore that is shared by all clients of a cluster. Thread-safe.
///
/// Callers wait as in [KvorumClient#tryLock]. Acquiring fails with the reason `INVALID_ARGUMENT` if
/// someone in the queue specified a different number of permits.
///
/// With more than 100 permits, a caller whose wait ends leaves the queue without checking its
/// position again, so it can miss a permit that has just been released.
public interface DistributedSemaphore {
  /// Acquires a permit that is released automatically if this process dies.
  ///
  /// @return empty if no permit became available within `wait`
  Optional<Permit> tryAcquire(Duration wait);

  /// Acquires a permit that outlives this client and its process, until someone closes it. If
  /// `holder` already has a permit, returns that one.
  ///
  /// If this method fails with the outcome `UNKNOWN`, `holder` might have a permit. Call it again,
  /// or call [#releaseDurable].
  ///
  /// @param holder a name that is stable across restarts, and used by one caller at a time. It must
  ///   not contain a slash
  /// @return empty if no permit became available within `wait`
  Optional<Permit> tryAcquireDurable(String holder, Duration wait);

  /// Releases the durable permit of `holder`, and returns false if it had none. If this method
  /// fails, repeat it until it succeeds before `holder` acquires again. Otherwise, the acquisition
  /// could return the permit that is still being released.
  boolean releaseDurable(String holder);
}
