package io.kvorum.client;

import java.time.Duration;
import java.util.Optional;

/// A fair counting semaphore that is shared by all clients of a cluster. Thread-safe.
///
/// Unless a method returns a permit, the caller has left the queue. Acquiring fails with the reason
/// `INVALID_ARGUMENT` if someone in the queue specified a different number of permits.
public interface DistributedSemaphore {
  /// Acquires a permit that is released automatically if this process dies.
  ///
  /// @return empty if no permit became available within `wait`
  Optional<Permit> tryAcquire(Duration wait);

  /// Acquires a permit that outlives this client and its process, until someone closes it. If
  /// `holder` already has a permit, returns that one.
  ///
  /// @param holder a name that is stable across restarts, and used by one process at a time
  /// @return empty if no permit became available within `wait`
  Optional<Permit> tryAcquireDurable(String holder, Duration wait);

  /// Releases the durable permit of `holder`, and returns false if it had none.
  boolean releaseDurable(String holder);
}
