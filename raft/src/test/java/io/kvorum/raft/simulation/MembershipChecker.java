package io.kvorum.raft.simulation;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.Quorum;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Checks every applied configuration (raft-I15), and that any two that can be active concurrently
/// have intersecting quorums (raft-I16).
final class MembershipChecker {
  private record Pair(Configuration first, Configuration second) {}

  private record ProposedChange(long index, ConfigChange change) {}

  private final World world;
  private final TreeMap<Long, Configuration> byIndex = new TreeMap<>();
  private final List<ProposedChange> proposed = new ArrayList<>();
  private final Map<Pair, Boolean> intersections = new HashMap<>();

  MembershipChecker(World world) {
    this.world = world;
    byIndex.put(1L, world.initialConfiguration());
  }

  /// The latest configuration applied by any member.
  Configuration latest() {
    return byIndex.lastEntry().getValue();
  }

  /// Records that a leader is about to propose a change, which gets this index unless rejected.
  void onProposed(long index, ConfigChange change) {
    proposed.add(new ProposedChange(index, change));
  }

  /// The configurations that can follow the latest one. The change may be in a core, a log, an
  /// in-flight write or a message. None was proposed before the latest one took effect (raft-M3).
  List<Configuration> possibleSuccessors() {
    List<Configuration> possible = new ArrayList<>();
    for (ProposedChange one : proposed) {
      if (one.index > byIndex.lastKey()) {
        possible.add(ConfigChangeCodec.applyTo(latest(), one.change));
      }
    }
    return possible;
  }

  /// Checks a process's active configuration after it applies an entry.
  void onConfigured(MemberProcess process) {
    long index = process.state().appliedIndex();
    Configuration configuration = process.state().configuration();
    if (index == 0) {
      return;
    }
    Map.Entry<Long, Configuration> previous = byIndex.floorEntry(index);
    if (previous.getKey() == index || index < byIndex.lastKey()) {
      SimulationFailureException.check(
          previous.getValue().equals(configuration),
          "raft-I15",
          "%s has %s at %d, but another member had %s",
          process,
          configuration,
          index,
          previous.getValue());
    } else if (!previous.getValue().equals(configuration)) {
      requireLegalStep(process, previous.getValue(), configuration);
      byIndex.put(index, configuration);
      checkIntersections();
    }
  }

  private static void requireLegalStep(
      MemberProcess process, Configuration from, Configuration to) {
    boolean isLegal;
    if (from.isJoint()) {
      isLegal = !to.isJoint() && to.voters().equals(from.voters());
    } else if (to.isJoint()) {
      isLegal = to.outgoing().equals(from.voters());
    } else {
      Set<MemberId> moved = new HashSet<>(from.voters());
      moved.removeAll(to.voters());
      Set<MemberId> came = new HashSet<>(to.voters());
      came.removeAll(from.voters());
      isLegal = moved.size() + came.size() <= 1;
    }
    SimulationFailureException.check(
        isLegal, "raft-I15", "%s goes from %s to %s", process, from, to);
  }

  /// raft-I16 for all members that could be elected now, each with its own configuration and the
  /// votes of members whose logs are not newer.
  void checkIntersections() {
    List<Configuration> electable = new ArrayList<>();
    for (MemberProcess process : world.running()) {
      Configuration configuration = process.configuration();
      if (!electable.contains(configuration) && isElectable(process, configuration)) {
        electable.add(configuration);
      }
    }
    for (int i = 0; i < electable.size(); i++) {
      for (int j = i + 1; j < electable.size(); j++) {
        Configuration first = electable.get(i);
        Configuration second = electable.get(j);
        SimulationFailureException.check(
            intersections.computeIfAbsent(new Pair(first, second), this::intersects),
            "raft-I16",
            "%s and %s have quorums that do not intersect",
            first,
            second);
      }
    }
  }

  private boolean isElectable(MemberProcess process, Configuration configuration) {
    if (!configuration.isVoter(process.id()) || process.hasUnappliedChange()) {
      return false;
    }
    EntryId last = process.issued.last();
    return Quorum.of(configuration)
        .hasQuorum(member ->
            !world.host(member).isLost
                && !world.host(member).isRetired
                && world.host(member).durable.last().compareTo(last) <= 0);
  }

  /// Whether every quorum of one configuration has a member in every quorum of the other.
  private boolean intersects(Pair pair) {
    NavigableSet<MemberId> all = new TreeSet<>(pair.first().members());
    all.addAll(pair.second().members());
    List<MemberId> members = List.copyOf(all);
    Quorum first = Quorum.of(pair.first());
    Quorum second = Quorum.of(pair.second());
    for (int set = 0; set < 1 << members.size(); set++) {
      int chosen = set;
      if (first.hasQuorum(member -> isIn(chosen, members, member))
          && second.hasQuorum(member -> !isIn(chosen, members, member))) {
        return false;
      }
    }
    return true;
  }

  private static boolean isIn(int set, List<MemberId> members, MemberId member) {
    return (set >>> members.indexOf(member) & 1) == 1;
  }
}
