package io.kvorum.client;

import java.util.concurrent.locks.Lock;

/// A fair, reentrant [Lock] that is shared by all clients of a cluster. It belongs to the thread
/// that acquired it, through any instance with the same client and name. Thread-safe.
///
/// Callers wait as in [KvorumClient#tryLock], and methods throw [ClientException] as it does.
/// `lock` and `lockInterruptibly` keep waiting during an outage. `newCondition` is not supported.
///
/// Unlike a local lock, it can be lost. Reentering it then fails with the reason `PERMIT_LOST`,
/// until the thread has unlocked it as often as it had locked it.
public interface DistributedLock extends Lock {
  /// Returns the calling thread's permit, for [fencing][KeyValueStore#fencedBy]. It is the same for
  /// all reentrant acquisitions. Use [#unlock] instead of closing it.
  ///
  /// @throws IllegalMonitorStateException if the thread has not locked this lock
  Permit permit();

  /// Whether the calling thread has locked this lock, and its permit [is held][Permit#isHeld].
  boolean isHeldByCurrentThread();

  /// Undoes one acquisition. The last one releases the lock, as [Permit#close] does.
  ///
  /// @throws IllegalMonitorStateException if the thread has not locked this lock
  /// @throws ClientException with the reason `PERMIT_LOST` if this was the last acquisition and the
  ///   lock had been lost. The thread can then lock it again
  @Override
  void unlock();
}
