package io.kvorum.raft.simulation;

import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;

/// The arguments of `raft/sim`; its `--help` explains each.
///
/// @param maxFailures the run stops after this many failures
/// @param base new seeds are derived from this one
/// @param commit the commit that the ledger names
record SimArguments(
    OptionalLong seed,
    int variation,
    Profile.Preset preset,
    Set<Fault> disabledFaults,
    int maxVoters,
    CheckMode checkMode,
    long steps,
    long seconds,
    long seeds,
    long base,
    int maxFailures,
    OptionalInt traceEvents,
    boolean isShrinking,
    Optional<Path> ledger,
    String commit) {
  private static final long DEFAULT_SECONDS = 60;
  private static final long DEFAULT_STEPS = 20_000;
  private static final int DEFAULT_MAX_FAILURES = 20;

  Scenario scenario(long oneSeed) {
    return new Scenario(oneSeed, variation, preset, disabledFaults, maxVoters, checkMode, steps);
  }

  /// @throws IllegalArgumentException with a message that says what is wrong
  static SimArguments parse(String[] args) {
    OptionalLong seed = OptionalLong.empty();
    int variation = 0;
    Profile.Preset preset = Profile.Preset.SWARM;
    Set<Fault> disabledFaults = EnumSet.noneOf(Fault.class);
    int maxVoters = Scenario.MAX_VOTERS;
    long steps = DEFAULT_STEPS;
    OptionalLong seconds = OptionalLong.empty();
    OptionalLong seeds = OptionalLong.empty();
    long base = 1;
    int maxFailures = DEFAULT_MAX_FAILURES;
    CheckMode checkMode = CheckMode.EVERYTHING;
    OptionalInt trace = OptionalInt.empty();
    boolean isShrinking = false;
    Optional<Path> ledger = Optional.empty();
    String commit = "unknown";
    for (Iterator<String> rest = List.of(args).iterator(); rest.hasNext(); ) {
      String option = rest.next();
      if (option.equals("--shrink")) {
        isShrinking = true;
        continue;
      }
      if (!rest.hasNext()) {
        throw new IllegalArgumentException(option + " is unknown or lacks its value; see --help");
      }
      String value = rest.next();
      switch (option) {
        case "--seed" -> seed = OptionalLong.of(number(value));
        case "--variation" -> variation = (int) number(value);
        case "--profile" -> preset = Profile.Preset.valueOf(name(value));
        case "--off" -> {
          for (String fault : value.split(",", -1)) {
            disabledFaults.add(Fault.valueOf(name(fault)));
          }
        }
        case "--voters" -> maxVoters = (int) number(value);
        case "--steps" -> steps = number(value);
        case "--seconds" -> seconds = OptionalLong.of(number(value));
        case "--seeds" -> seeds = OptionalLong.of(number(value));
        case "--findings" -> maxFailures = (int) number(value);
        case "--judge" -> checkMode = CheckMode.valueOf(name(value));
        case "--base" -> base = number(value);
        case "--trace" -> trace = OptionalInt.of((int) number(value));
        case "--ledger" -> ledger = Optional.of(Path.of(value));
        case "--commit" -> commit = value;
        default -> throw new IllegalArgumentException(option + " is unknown; see --help");
      }
    }
    long defaultSeconds = seeds.isPresent() ? Integer.MAX_VALUE : DEFAULT_SECONDS;
    return new SimArguments(
        seed,
        variation,
        preset,
        disabledFaults,
        maxVoters,
        checkMode,
        steps,
        seconds.orElse(defaultSeconds),
        seeds.orElse(Long.MAX_VALUE),
        base,
        maxFailures,
        trace,
        isShrinking,
        ledger,
        commit);
  }

  private static long number(String arg) {
    return arg.startsWith("0x")
        ? Long.parseUnsignedLong(arg.substring(2), 16)
        : Long.parseLong(arg);
  }

  private static String name(String arg) {
    return arg.toUpperCase(Locale.ROOT).replace('-', '_');
  }
}
