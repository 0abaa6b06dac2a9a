package io.kvorum.client.faults;

import io.kvorum.client.KvorumClient;
import java.util.List;
import java.util.random.RandomGenerator;

/// Operations that run under faults, and the check of one guarantee about them. The evidence is
/// kept in the store itself, so it includes writes with unknown outcomes and survives compactions.
interface Workload {
  /// An operation that a thread repeats until the faults end. It may throw `ClientException`.
  interface Worker {
    void step(RandomGenerator random) throws InterruptedException;
  }

  /// Returns the workers that use `client`.
  List<Worker> workers(KvorumClient client);

  /// The number of writes that have been acknowledged so far.
  long progress();

  /// Checks the guarantee after the faults and the workers have ended, and returns a summary.
  String verify(KvorumClient client);
}
