package io.kvorum.server.cluster;

import io.kvorum.proto.admin.MemberHealth.Role;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.rpc.DiskSpaceGuard.Voters;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// When a leader yields to a voter with a higher priority (decision 70). [#next] is a pure
/// function.
///
/// @param healthySinceNanos for each voter, the start of its unbroken series of healthy reports
/// @param backoffs the voters to which this member has recently tried to transfer leadership
/// @param tenure this member's latest term as the leader
/// @param fit the voters that could take over now; empty unless this member leads
/// @param transferee the voter to which it must now transfer leadership
record LeaderPriorityPolicy(
    Map<Long, Long> healthySinceNanos,
    Map<Long, Backoff> backoffs,
    Tenure tenure,
    List<HealthReport> fit,
    Optional<HealthReport> transferee) {
  static final LeaderPriorityPolicy INITIAL =
      new LeaderPriorityPolicy(
          Map.of(), Map.of(), new Tenure(0, 0, false, 0), List.of(), Optional.empty());

  private static final Duration STABILIZATION_PERIOD = Duration.ofSeconds(10);

  /// Spans several polls, so that one lost report cannot hide an operator's request.
  private static final Duration MIN_TENURE = Duration.ofSeconds(2);

  private static final Duration MIN_REQUESTED_TENURE = Duration.ofMinutes(2);
  private static final Duration MIN_BACKOFF = Duration.ofSeconds(30);
  private static final Duration MAX_BACKOFF = Duration.ofMinutes(16);
  private static final Duration BACKOFF_RESET = Duration.ofMinutes(30);
  private static final String SERVING = new ServerState.Serving().name();

  /// @param isRequested whether an operator has chosen this member for the term
  /// @param commitIndex as of the latest poll
  record Tenure(long term, long startNanos, boolean isRequested, long commitIndex) {}

  /// A successful attempt counts too, because the target may crash as soon as it leads.
  record Backoff(long attemptNanos, Duration delay) {}

  /// Returns the decision of the member with the ID `self`, given new reports.
  ///
  /// @param isTransferring whether a transfer is pending, which a new one would supersede
  LeaderPriorityPolicy next(Voters voters, long self, boolean isTransferring, long nowNanos) {
    Map<Long, Long> healthy = new HashMap<>();
    for (HealthReport report : voters.available()) {
      if (isHealthy(report) && !voters.isLagging().test(report)) {
        healthy.put(id(report), healthySinceNanos.getOrDefault(id(report), nowNanos));
      }
    }
    Optional<HealthReport> leader =
        voters.available().stream()
            .filter(it -> id(it) == self && it.getHealth().getRole() == Role.LEADER)
            .findFirst();
    if (leader.isEmpty()) {
      return new LeaderPriorityPolicy(healthy, backoffs, tenure, List.of(), Optional.empty());
    }

    Tenure current = nextTenure(leader.get(), voters, nowNanos);
    List<HealthReport> fitNow =
        voters.available().stream()
            .filter(it -> id(it) != self && it.getRaft().getLeaderId() == self)
            .filter(it -> it.getRaft().getAppliedIndex() >= tenure.commitIndex())
            .filter(it -> isStable(it, healthy.getOrDefault(id(it), nowNanos), nowNanos))
            .toList();
    Duration minTenure = current.isRequested() ? MIN_REQUESTED_TENURE : MIN_TENURE;
    boolean mayTransfer =
        !isTransferring
            && voters.available().size() >= voters.quorum()
            && hasPassed(minTenure, current.startNanos(), nowNanos);
    Optional<HealthReport> target =
        fitNow.stream()
            .filter(it -> mayTransfer && priority(it) > priority(leader.get()))
            .filter(it -> !isBackingOff(id(it), nowNanos))
            .max(Comparator.comparingInt(LeaderPriorityPolicy::priority));
    return new LeaderPriorityPolicy(
        healthy,
        target.map(it -> backOff(id(it), nowNanos)).orElse(backoffs),
        current,
        fitNow,
        target);
  }

  /// Ranks a voter as the successor of a leader that stops: its priority, or -1 if it is not fit.
  int rank(long member) {
    return fit.stream()
        .filter(it -> id(it) == member)
        .mapToInt(LeaderPriorityPolicy::priority)
        .findFirst()
        .orElse(-1);
  }

  private Tenure nextTenure(HealthReport leader, Voters voters, long nowNanos) {
    long term = leader.getRaft().getTerm();
    long commitIndex = leader.getRaft().getCommitIndex();
    boolean isRequested =
        voters.available().stream()
            .map(HealthReport::getRaft)
            .anyMatch(
                it -> it.getRequestedLeaderId() == id(leader) && it.getRequestedTerm() == term);
    return term == tenure.term()
        ? new Tenure(term, tenure.startNanos(), isRequested || tenure.isRequested(), commitIndex)
        : new Tenure(term, nowNanos, isRequested, commitIndex);
  }

  private boolean isBackingOff(long member, long nowNanos) {
    Backoff backoff = backoffs.get(member);
    return backoff != null && !hasPassed(backoff.delay(), backoff.attemptNanos(), nowNanos);
  }

  private Map<Long, Backoff> backOff(long member, long nowNanos) {
    Map<Long, Backoff> recent = new HashMap<>(backoffs);
    recent.values().removeIf(it -> hasPassed(BACKOFF_RESET, it.attemptNanos(), nowNanos));
    Backoff last = recent.get(member);
    Duration delay = last == null ? MIN_BACKOFF : last.delay().multipliedBy(2);
    recent.put(
        member, new Backoff(nowNanos, delay.compareTo(MAX_BACKOFF) < 0 ? delay : MAX_BACKOFF));
    return recent;
  }

  private static boolean isHealthy(HealthReport report) {
    return report.getHealth().getState().equals(SERVING)
        && !report.getDisk().getDataSpace().getNearlyFull()
        && !report.getDisk().getLogSpace().getNearlyFull();
  }

  /// The uptime reveals a restart between two polls.
  private static boolean isStable(HealthReport report, long healthySinceNanos, long nowNanos) {
    return hasPassed(STABILIZATION_PERIOD, healthySinceNanos, nowNanos)
        && report.getHealth().getUptimeMillis() >= STABILIZATION_PERIOD.toMillis();
  }

  private static boolean hasPassed(Duration duration, long sinceNanos, long nowNanos) {
    return nowNanos - sinceNanos >= duration.toNanos();
  }

  private static long id(HealthReport report) {
    return report.getHealth().getMember().getId();
  }

  private static int priority(HealthReport report) {
    return report.getHealth().getLeaderPriority();
  }
}
