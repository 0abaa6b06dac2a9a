package io.kvorum.raft.simulation;

import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Optional;

/// The command `raft/sim`.
final class Sim {
  private static final int FAILED = 1;
  private static final int USAGE_ERROR = 2;
  private static final int REPORT_EVENTS = 200;

  private final SimArguments arguments;
  private final PrintStream out;

  private Sim(SimArguments arguments, PrintStream out) {
    this.arguments = arguments;
    this.out = out;
  }

  /// Exits with 0 if no invariant was broken.
  public static void main(String[] args) throws IOException {
    SimArguments arguments;
    try {
      arguments = SimArguments.parse(args);
    } catch (IllegalArgumentException misuse) {
      System.err.println("sim: " + misuse.getMessage());
      System.exit(USAGE_ERROR);
      return;
    }
    Sim sim = new Sim(arguments, System.out);
    boolean isClean = arguments.seed().isPresent() ? sim.runOne() : sim.runMany();
    System.exit(isClean ? 0 : FAILED);
  }

  /// Runs one seed, and shrinks a failure if the arguments ask for it.
  private boolean runOne() {
    int traceLength = arguments.traceEvents().orElse(REPORT_EVENTS);
    Scenario scenario = arguments.scenario(arguments.seed().orElseThrow());
    Outcome outcome = Simulation.run(scenario, traceLength);
    if (outcome.failure().isPresent() && arguments.isShrinking()) {
      outcome = Simulation.run(new Shrinker(out::println).shrink(outcome), traceLength);
    }
    if (outcome.failure().isPresent() || arguments.traceEvents().isPresent()) {
      out.print(outcome.report());
    }
    out.printf(
        "%s: %d events, trace %016x%n",
        outcome.failure().isPresent() ? "FAILED" : "clean", outcome.events(), outcome.traceHash());
    return outcome.failure().isEmpty();
  }

  /// Runs new seeds and reports failures and coverage.
  private boolean runMany() throws IOException {
    long startNanos = System.nanoTime();
    long startCpuNanos = cpuNanos();
    long endNanos = startNanos + arguments.seconds() * 1_000_000_000L;
    SeedRunner seedRunner = new SeedRunner(arguments.maxFailures());
    seedRunner.run(
        arguments.base(),
        arguments::scenario,
        () -> seedRunner.seeds() < arguments.seeds() && System.nanoTime() < endNanos);
    RunSummary runSummary =
        new RunSummary(
            seedRunner, (System.nanoTime() - startNanos) / 1e9, (cpuNanos() - startCpuNanos) / 1e9);
    for (Outcome failed : seedRunner.failures()) {
      Outcome.Failure failure = failed.failure().orElseThrow();
      out.println(failure.cause().getMessage());
      out.println("  reproduce: " + failed.scenario().command());
    }
    out.println(runSummary.summary());
    Optional<Path> ledger = arguments.ledger();
    if (ledger.isPresent()) {
      runSummary.appendTo(ledger.get(), arguments.commit());
    }
    return seedRunner.failures().isEmpty();
  }

  private static long cpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }
}
