package io.kvorum.server.health;

import static io.kvorum.replica.maintenance.AutomaticActions.Kind.DISK_FULL_TRANSFER;
import static io.kvorum.replica.maintenance.AutomaticActions.Kind.PRIORITY_TRANSFER;

import io.kvorum.proto.health.MemberHealth.Role;
import io.kvorum.proto.health.MemberRef;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.lifecycle.ServerState;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Decides when a leader yields to another voter: because its own disk is nearly full (decision
/// 11), or because the other has a higher priority (decision 6). It has no clock, and performs no
/// I/O.
///
/// Owned by the `clock` thread, except that [#rank] is thread-safe.
final class LeadershipPolicy {
  /// Long enough for members that share a disk to notice that it is nearly full.
  private static final Duration DISK_TRANSFER_DELAY = Duration.ofSeconds(2);

  private static final Duration STABILIZATION_PERIOD = Duration.ofSeconds(10);

  /// Spans several polls, so that one lost report cannot hide an operator's request.
  private static final Duration MIN_TERM = Duration.ofSeconds(2);

  private static final Duration MIN_REQUESTED_TERM = Duration.ofMinutes(2);

  /// A transfer that fails blocks writes for an election timeout, so attempts must be rare.
  private static final Duration MIN_BACKOFF = Duration.ofSeconds(30);

  private static final Duration MAX_BACKOFF = Duration.ofMinutes(16);
  private static final Duration BACKOFF_RESET = Duration.ofMinutes(30);
  private static final String SERVING = new ServerState.Serving().name();

  private final long self;
  private final boolean avoidsFullDisks;

  /// For each voter, the start of its unbroken series of healthy reports.
  private final Map<Long, Long> healthySinceNanos = new HashMap<>();

  /// The voters to which this member has recently tried to yield for their priority.
  private final Map<Long, Backoff> backoffs = new HashMap<>();

  private LeaderTerm ownTerm = new LeaderTerm(0, 0, false, 0);
  private long nextDiskTransferNanos;

  /// The voters that could take over now; empty unless this member leads.
  private volatile List<HealthReport> fit = List.of();

  /// A transfer of leadership that is due.
  record Transfer(MemberRef target, AutomaticActions.Kind kind, String reason) {}

  /// This member's latest term as the leader.
  ///
  /// @param isRequested whether an operator has chosen this member for the term
  /// @param commitIndex as of the latest poll
  record LeaderTerm(long term, long startNanos, boolean isRequested, long commitIndex) {}

  /// A successful attempt counts too, because the target may crash as soon as it leads.
  record Backoff(long attemptNanos, Duration delay) {}

  LeadershipPolicy(long self, boolean avoidsFullDisks, long nowNanos) {
    this.self = self;
    this.avoidsFullDisks = avoidsFullDisks;
    this.nextDiskTransferNanos = nowNanos + DISK_TRANSFER_DELAY.toNanos();
  }

  /// Returns the transfer to start, given new reports.
  ///
  /// @param isTransferring whether a transfer is pending, which a new one would supersede
  Optional<Transfer> next(Voters voters, boolean isTransferring, long nowNanos) {
    List<HealthReport> current =
        voters.withRoom().stream().filter(voters.isLagging().negate()).toList();
    trackHealth(current, nowNanos);
    Optional<HealthReport> leader =
        voters.available().stream()
            .filter(it -> id(it) == self && it.getHealth().getRole() == Role.LEADER)
            .findFirst();
    List<HealthReport> followers =
        current.stream()
            .filter(
                it -> leader.isPresent() && id(it) != self && it.getRaft().getLeaderId() == self)
            .toList();
    fit =
        followers.stream()
            .filter(it -> it.getRaft().getAppliedIndex() >= ownTerm.commitIndex())
            .filter(it -> isStable(it, healthySinceNanos.getOrDefault(id(it), nowNanos), nowNanos))
            .toList();
    leader.ifPresent(it -> ownTerm = nextTerm(it, voters, nowNanos));

    boolean isNearlyFull = avoidsFullDisks && leader.filter(Voters::isNearlyFull).isPresent();
    Optional<Transfer> urgent = forDiskSpace(isNearlyFull, followers, nowNanos);
    if (urgent.isPresent() || isTransferring || voters.available().size() < voters.quorum()) {
      return urgent;
    }
    return leader.flatMap(it -> forPriority(it, nowNanos));
  }

  private void trackHealth(List<HealthReport> current, long nowNanos) {
    List<Long> healthy =
        current.stream()
            .filter(it -> it.getHealth().getState().equals(SERVING))
            .map(LeadershipPolicy::id)
            .toList();
    healthySinceNanos.keySet().retainAll(healthy);
    healthy.forEach(id -> healthySinceNanos.putIfAbsent(id, nowNanos));
  }

  private Optional<Transfer> forDiskSpace(
      boolean isNearlyFull, List<HealthReport> followers, long nowNanos) {
    long remainingNanos = nextDiskTransferNanos - nowNanos;
    if (!isNearlyFull) {
      nextDiskTransferNanos = nowNanos + Math.max(remainingNanos, DISK_TRANSFER_DELAY.toNanos());
    }
    if (!isNearlyFull || remainingNanos > 0 || followers.isEmpty()) {
      return Optional.empty();
    }
    nextDiskTransferNanos = nowNanos + MIN_BACKOFF.toNanos();
    return followers.stream()
        .max(Comparator.comparingLong(it -> it.getDisk().getDataSpace().getFreeBytes()))
        .map(it -> it.getHealth().getMember())
        .map(it -> new Transfer(it, DISK_FULL_TRANSFER, "because its own disk was nearly full"));
  }

  private Optional<Transfer> forPriority(HealthReport leader, long nowNanos) {
    Duration minTerm = ownTerm.isRequested() ? MIN_REQUESTED_TERM : MIN_TERM;
    if (!hasPassed(minTerm, ownTerm.startNanos(), nowNanos)) {
      return Optional.empty();
    }
    Optional<MemberRef> target =
        fit.stream()
            .filter(it -> priority(it) > priority(leader) && !isBackingOff(id(it), nowNanos))
            .max(Comparator.comparingInt(LeadershipPolicy::priority))
            .map(it -> it.getHealth().getMember());
    target.ifPresent(it -> backOff(it.getId(), nowNanos));
    return target.map(it -> new Transfer(it, PRIORITY_TRANSFER, "which has a higher priority"));
  }

  /// Ranks a voter as the successor of a leader that stops: its priority, or -1 if it is not fit.
  int rank(long member) {
    return fit.stream()
        .filter(it -> id(it) == member)
        .mapToInt(LeadershipPolicy::priority)
        .findFirst()
        .orElse(-1);
  }

  private LeaderTerm nextTerm(HealthReport leader, Voters voters, long nowNanos) {
    long term = leader.getRaft().getTerm();
    long commitIndex = leader.getRaft().getCommitIndex();
    boolean isRequested =
        voters.available().stream()
            .map(HealthReport::getRaft)
            .anyMatch(
                it -> it.getRequestedLeaderId() == id(leader) && it.getRequestedTerm() == term);
    return term == ownTerm.term()
        ? new LeaderTerm(
            term, ownTerm.startNanos(), isRequested || ownTerm.isRequested(), commitIndex)
        : new LeaderTerm(term, nowNanos, isRequested, commitIndex);
  }

  private boolean isBackingOff(long member, long nowNanos) {
    Backoff backoff = backoffs.get(member);
    return backoff != null && !hasPassed(backoff.delay(), backoff.attemptNanos(), nowNanos);
  }

  private void backOff(long member, long nowNanos) {
    backoffs.values().removeIf(it -> hasPassed(BACKOFF_RESET, it.attemptNanos(), nowNanos));
    Backoff last = backoffs.get(member);
    Duration delay = last == null ? MIN_BACKOFF : last.delay().multipliedBy(2);
    backoffs.put(
        member, new Backoff(nowNanos, delay.compareTo(MAX_BACKOFF) < 0 ? delay : MAX_BACKOFF));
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
