package io.kvorum.client;

/// The work of a leader; see [KvorumClient#lead].
@FunctionalInterface
public interface LeaderTask {
  /// Runs for one term of leadership. It must exit promptly when its thread is interrupted.
  void run(Permit leadership) throws Exception;
}
