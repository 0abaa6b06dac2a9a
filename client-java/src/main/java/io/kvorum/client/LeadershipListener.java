package io.kvorum.client;

/// Observes the terms of a [Leadership]. Calls alternate and never overlap, and each term has a
/// thread of its own. If a method throws, that is logged, and the candidate campaigns again.
public interface LeadershipListener {
  /// Called when a term starts. If the term ends during this call, the thread is interrupted.
  default void onElected(Permit leadership) throws Exception {}

  /// Called once for each [#onElected], when the term ends for any reason. A leader that is being
  /// closed resigns after this method has returned.
  default void onRevoked() throws Exception {}
}
