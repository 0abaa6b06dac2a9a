package io.kvorum.raft.simulation;

import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/// The inputs that determine a run.
///
/// @param variation selects a different event schedule for the same profile; 0 is the seed's own
/// @param disabledFaults fault types that are disabled regardless of the seed
/// @param maxVoters the maximum number of initial voters
/// @param steps the number of events before faults stop
record Scenario(
    long seed,
    int variation,
    Profile.Preset preset,
    Set<Fault> disabledFaults,
    int maxVoters,
    CheckMode checkMode,
    long steps) {
  static final int MAX_VOTERS = 7;

  Scenario {
    disabledFaults =
        disabledFaults.isEmpty() ? EnumSet.noneOf(Fault.class) : EnumSet.copyOf(disabledFaults);
  }

  static Scenario swarm(long seed, long steps) {
    return new Scenario(
        seed, 0, Profile.Preset.SWARM, Set.of(), MAX_VOTERS, CheckMode.EVERYTHING, steps);
  }

  Profile profile() {
    return Profile.fromSeed(seed, preset, disabledFaults, maxVoters);
  }

  Scenario without(Fault fault) {
    Set<Fault> more = EnumSet.copyOf(disabledFaults);
    more.add(fault);
    return new Scenario(seed, variation, preset, more, maxVoters, checkMode, steps);
  }

  Scenario withVoters(int voters) {
    return new Scenario(seed, variation, preset, disabledFaults, voters, checkMode, steps);
  }

  Scenario withSteps(long newSteps) {
    return new Scenario(seed, variation, preset, disabledFaults, maxVoters, checkMode, newSteps);
  }

  Scenario withVariation(int newVariation) {
    return new Scenario(seed, newVariation, preset, disabledFaults, maxVoters, checkMode, steps);
  }

  /// The seed from which all events are drawn.
  long worldSeed() {
    return variation == 0 ? seed : LogImage.mix(seed, variation);
  }

  /// The command that repeats this run.
  String command() {
    StringBuilder line = new StringBuilder("raft/sim --seed 0x").append(Long.toHexString(seed));
    line.append(" --profile ").append(preset.name().toLowerCase(Locale.ROOT));
    line.append(" --steps ").append(steps);
    if (variation != 0) {
      line.append(" --variation ").append(variation);
    }
    if (maxVoters < MAX_VOTERS) {
      line.append(" --voters ").append(maxVoters);
    }
    if (checkMode != CheckMode.EVERYTHING) {
      line.append(" --judge ").append(checkMode.name().toLowerCase(Locale.ROOT));
    }
    if (!disabledFaults.isEmpty()) {
      line.append(" --off ")
          .append(disabledFaults.stream().map(Fault::name).collect(Collectors.joining(",")));
    }
    return line.toString();
  }
}
