package io.kvorum.e2e.differential;

/// Runs the script for one seed against two servers.
///
/// The next command is generated once both servers have returned matching replies to the previous
/// one. Events can arrive at any time. They are compared periodically, and before every command
/// that could prevent their delivery.
final class DifferentialRun {
  private static final int REQUESTS_PER_WATCH_SYNC = 150;

  private final LockStep servers;
  private final ScriptGenerator script;
  private int requestsAtLastSync;

  DifferentialRun(long seed, LeaseScript.IdAssignment leaseIds, ServerPair servers) {
    this.servers =
        new LockStep(
            servers, "seed " + seed + " (replay with -Dkvorum.seed=" + seed + "), " + leaseIds);
    this.script = new ScriptGenerator(seed, leaseIds);
  }

  /// Runs until each server has received at least `count` requests. Throws on the first difference.
  OutcomeCounts run(int count) throws InterruptedException {
    while (servers.requests() < count || script.isInSequence()) {
      step(script.next());
    }
    syncWatches();
    return servers.outcomeCounts();
  }

  int requests() {
    return servers.requests();
  }

  private void step(Command command) throws InterruptedException {
    boolean due = servers.requests() - requestsAtLastSync >= REQUESTS_PER_WATCH_SYNC;
    if (command.affectsDelivery() || (due && !script.isInSequence())) {
      syncWatches();
    }
    servers.exchange(command).ifPresent(rpcResult -> script.state().observe(command, rpcResult));
  }

  private void syncWatches() throws InterruptedException {
    servers.syncWatches();
    requestsAtLastSync = servers.requests();
  }
}
