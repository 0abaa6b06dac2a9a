package io.kvorum.e2e.nemesis;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import io.kvorum.e2e.nemesis.Damage.Remedy;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;

/// A cluster's recovery from one [Damage].
///
/// @param hitLeader whether the victim was the leader
/// @param wasOverlapped whether other faults were injected in the meantime
/// @param timeToHeal from the damage until the cluster was whole again
record Recovery(
    FaultKind kind, Remedy remedy, boolean hitLeader, boolean wasOverlapped, Duration timeToHeal) {

  /// Returns an indented line for each combination of fault and remedy.
  static String summarize(List<Recovery> recoveries) {
    return recoveries.stream()
        .collect(groupingBy(Recovery::title, TreeMap::new, toList()))
        .entrySet()
        .stream()
        .map(group -> "\n    " + group.getKey() + ": " + describe(group.getValue()))
        .collect(joining());
  }

  private String title() {
    return kind + " " + remedy.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  private static String describe(List<Recovery> group) {
    List<Duration> times = group.stream().map(Recovery::timeToHeal).sorted().toList();
    return "%d (%d on the leader, %d overlapped), healed in %s (median), %s at most"
        .formatted(
            group.size(),
            group.stream().filter(Recovery::hitLeader).count(),
            group.stream().filter(Recovery::wasOverlapped).count(),
            Report.seconds(times.get(times.size() / 2)),
            Report.seconds(times.getLast()));
  }
}
