package io.kvorum.e2e.differential;

/// Runs the script for one seed against two servers.
///
/// The next command is generated once both servers have returned matching replies to the previous
/// one. Events can arrive at any time. They are compared periodically, and before every command
/// that could prevent their delivery.
final class DifferentialRun {
  private static final int REQUESTS_BETWEEN_SETTLEMENTS = 150;

  private final LockStep servers;
  private final ScriptGenerator script;
  private int requestsWhenSettled;

  DifferentialRun(long seed, LeaseScript.Ids leaseIds, ServerPair servers) {
    this.servers =
        new LockStep(
            servers, "seed " + seed + " (replay with -Dkvorum.seed=" + seed + "), " + leaseIds);
    this.script = new ScriptGenerator(seed, leaseIds);
  }

  /// Runs until each server has received at least `count` requests. Throws on the first difference.
  Tally run(int count) throws InterruptedException {
    while (servers.requests() < count || script.isInEpisode()) {
      step(script.next());
    }
    settle();
    return servers.tally();
  }

  int requests() {
    return servers.requests();
  }

  private void step(Command command) throws InterruptedException {
    boolean due = servers.requests() - requestsWhenSettled >= REQUESTS_BETWEEN_SETTLEMENTS;
    if (command.endsDelivery() || (due && !script.isInEpisode())) {
      settle();
    }
    servers.exchange(command).ifPresent(answer -> script.state().observe(command, answer));
  }

  private void settle() throws InterruptedException {
    servers.settle();
    requestsWhenSettled = servers.requests();
  }
}
