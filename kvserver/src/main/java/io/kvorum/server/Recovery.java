package io.kvorum.server;

/// A way to make a failed member's data directory usable again, so that the [Supervisor] can start
/// a new [Member] on it.
interface Recovery {
  /// Returns whether this recovery is the response to `failure`. It is called on the thread that
  /// failed, and must not block.
  ///
  /// @param failure what was passed to [Lifecycle#fail], or else what [Member#start] threw
  boolean appliesTo(Throwable failure);

  /// Prepares the data directory for the next start. The failed member has been closed, so its
  /// ports and files are free. This method can wait indefinitely, but must respond to an interrupt.
  ///
  /// @throws StartupException if it gives up or is interrupted, which stops the server
  void run(Throwable failure) throws StartupException;
}
