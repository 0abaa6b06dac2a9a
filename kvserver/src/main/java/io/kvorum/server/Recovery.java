package io.kvorum.server;

/// A way to make a failed member's data directory usable again, so that the [Supervisor] can start
/// a new [Member] on it.
interface Recovery {
  /// Returns whether this recovery is the response to `failure`. It is called on the thread that
  /// failed, so it must be quick.
  ///
  /// @param failure what was passed to [Lifecycle#fail], or else what [Member#start] threw
  boolean appliesTo(Throwable failure);

  /// Records what the next start must know, even if the process exits before [#run] is called. The
  /// failed member may still be open.
  default void prepare(Throwable failure) throws StartupException {}

  /// Makes the data directory usable. The failed member has been closed, so its ports and files are
  /// free. This method can wait indefinitely, but must respond to an interrupt.
  ///
  /// @throws StartupException if it gives up or is interrupted, which stops the server
  void run(Throwable failure) throws StartupException;
}
