package io.kvorum.simulation;

import io.kvorum.simulation.Simulation.Outcome;
import io.kvorum.simulation.migration.MigrationRun;
import java.io.BufferedOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.Timer;
import java.util.TimerTask;
import java.util.TreeMap;
import java.util.logging.LogManager;
import java.util.stream.Stream;

/// Runs seeds and reports on them. `e2e/sim --help` describes the options.
final class SeedRunner {
  /// A thread that never blocks would otherwise hang the simulator without naming the seed.
  private static final Duration MAX_SEED_TIME = Duration.ofMinutes(10);

  private static final int MAX_LOAD = 100;

  private static final List<String> SCENARIOS =
      List.of(
          "--standby",
          "--promotion",
          "--in-place",
          "--archive",
          "--overload",
          "--round-trips",
          "--restarts",
          "--absence",
          "--catch-up");
  private static final List<String> OPTIONS =
      List.of("--seed", "--base", "--seeds", "--seconds", "--calls", "--findings", "--load");

  /// Events of the timeline, most of them log messages, which show that a rare path was taken.
  private static final List<String> RARE_PATHS =
      List.of(
          "installed snapshot",
          "failed to receive snapshot",
          "truncating torn write at the end of the log",
          "rewriting unsynced log tail",
          "leadership transfer finished",
          "transferring leadership to a member with a higher priority",
          "disk is stalled; this member is not ready and will avoid leadership",
          "disk is nearly full",
          "member exited",
          "peer does not respond to pings; reconnecting",
          "finished scrub",
          "kept the damaged database",
          "the cluster has replaced this member",
          "the data directory is stale; this member will replace itself",
          "this member has caught up and is now a voter",
          "lock acquired",
          "lease ID reused",
          Node.PARTIAL_FLUSH,
          "read in the undo window",
          "undo window purged",
          "permission revoked",
          "permission for a lease lost",
          Operator.GROWTH,
          "watch compacted",
          "watch fragment",
          "watch progress notification",
          "watch progress, eager",
          "watch progress on request");

  private final PrintStream out =
      new PrintStream(new BufferedOutputStream(System.out), false, StandardCharsets.UTF_8);
  private final Timer watchdog = new Timer(/* isDaemon= */ true);
  private final long startNanos = System.nanoTime();
  private final SortedMap<String, Long> counts = new TreeMap<>();
  private final List<Long> failedSeeds = new ArrayList<>();
  private final int load;
  private final String scenario;
  private Duration simulatedTime = Duration.ZERO;
  private long seeds;
  private long lastTrace;

  private SeedRunner(int load, String scenario) {
    this.load = load;
    this.scenario = scenario;
  }

  static void main(String[] allArguments) {
    String[] arguments =
        Stream.of(allArguments).filter(it -> !SCENARIOS.contains(it)).toArray(String[]::new);
    LogManager.getLogManager().reset(); // gRPC reports the channels of killed processes
    Map<String, Long> options = new HashMap<>();
    for (int i = 0; i < arguments.length; i += 2) {
      if (!OPTIONS.contains(arguments[i])
          || i + 1 == arguments.length
          || !arguments[i + 1].matches("\\d{1,18}")) {
        System.err.println("e2e/sim: invalid option " + arguments[i] + "; see --help");
        System.exit(2);
      }
      options.put(arguments[i], Long.parseLong(arguments[i + 1]));
    }
    SeedRunner runner =
        new SeedRunner(
            Math.clamp(options.getOrDefault("--load", 1L), 1, MAX_LOAD),
            Stream.of(allArguments).filter(SCENARIOS::contains).findFirst().orElse(""));
    boolean hasPassed =
        options.containsKey("--seed")
            ? runner.replay(options.get("--seed"))
            : runner.explore(options);
    runner.out.flush();
    Runtime.getRuntime().halt(hasPassed ? 0 : 1);
  }

  private boolean replay(long seed) {
    run(seed, Optional.of(out));
    summarize();
    return failedSeeds.isEmpty();
  }

  private boolean explore(Map<String, Long> options) {
    boolean hasOtherLimit = options.containsKey("--seeds") || options.containsKey("--calls");
    long maxSeconds = options.getOrDefault("--seconds", hasOtherLimit ? Long.MAX_VALUE : 60);
    for (long seed = options.getOrDefault("--base", 1L);
        seeds < options.getOrDefault("--seeds", Long.MAX_VALUE)
            && calls() < options.getOrDefault("--calls", Long.MAX_VALUE)
            && elapsed().toSeconds() < maxSeconds
            && failedSeeds.size() < options.getOrDefault("--findings", 10L);
        seed++) {
      run(seed, Optional.empty());
      if (options.containsKey("--calls")) {
        summarize();
      }
    }
    counts.forEach((event, count) -> out.printf("%,12d  %s%n", count, event));
    List<String> unreached =
        Stream.of(
                RARE_PATHS.stream(),
                Stream.of(Nemesis.Fault.values()),
                Stream.of(Operator.Action.values()))
            .flatMap(events -> events.map(Object::toString))
            .filter(event -> scenario.isEmpty() && !counts.containsKey(event))
            .toList();
    unreached.forEach(event -> out.println("not reached: " + event));
    summarize();
    return failedSeeds.isEmpty() && (unreached.isEmpty() || !options.containsKey("--calls"));
  }

  private void run(long seed, Optional<PrintStream> timeline) {
    TimerTask alarm =
        new TimerTask() {
          @Override
          public void run() {
            System.err.println("seed " + seed + " does not end");
            Runtime.getRuntime().halt(1);
          }
        };
    watchdog.schedule(alarm, MAX_SEED_TIME.toMillis() * load);
    Outcome outcome =
        switch (scenario) {
          case "--standby" -> StandbySimulation.run(seed, timeline);
          case "--overload" -> OverloadSimulation.run(seed, timeline);
          case "--round-trips" -> RoundTripSimulation.run(seed, timeline);
          case "--restarts" -> RestartSimulation.run(seed, timeline);
          case "--absence" -> AbsenceSimulation.run(seed, timeline);
          case "--catch-up" -> CatchUpSimulation.run(seed, timeline);
          case "--promotion" ->
              SimulatedPlatform.run(
                  seed, timeline, it -> new MigrationRun(it, MigrationRun.Method.PROMOTION)::run);
          case "--in-place" ->
              SimulatedPlatform.run(
                  seed, timeline, it -> new MigrationRun(it, MigrationRun.Method.IN_PLACE)::run);
          case "--archive" ->
              SimulatedPlatform.run(seed, timeline, it -> new ArchiveSimulation(it)::run);
          default -> Simulation.run(seed, load, timeline);
        };
    alarm.cancel();

    seeds++;
    lastTrace = outcome.trace();
    simulatedTime = simulatedTime.plus(outcome.time());
    outcome.counts().forEach((event, count) -> counts.merge(event, count, Long::sum));
    outcome.failure().ifPresent(failure -> report(seed, outcome.time(), failure));
  }

  private void report(long seed, Duration time, Throwable failure) {
    failedSeeds.add(seed);
    out.printf(
        "seed %d failed at %.3f s: %s%n  replay: e2e/sim --seed %d %s%n",
        seed,
        time.toNanos() / 1e9,
        failure instanceof AssertionError ? failure.getMessage() : failure,
        seed,
        scenario.isEmpty() ? "--load " + load : scenario);
    if (!(failure instanceof AssertionError)) {
      failure.printStackTrace(out);
    }
    out.flush();
  }

  private long calls() {
    return counts.getOrDefault("call succeeded", 0L) + counts.getOrDefault("call failed", 0L);
  }

  private Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  private void summarize() {
    out.printf(
        "%d seeds, %,d calls, and %,d s of simulated time in %d s; failed: %s; last trace %016x%n",
        seeds, calls(), simulatedTime.toSeconds(), elapsed().toSeconds(), failedSeeds, lastTrace);
    out.flush();
  }
}
