package io.kvorum.server.rpc;

import io.kvorum.proto.admin.MemberHealth.Role;
import io.kvorum.replica.proto.peer.HealthReport;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// What a member does about nearly full disks (decision 57). [#next] is a pure function.
///
/// @param rejectsGrowth whether the member rejects the requests that count against the quota
/// @param transferee the report of the voter to which it must now transfer leadership
/// @param nextTransferNanos the earliest time for another transfer
record DiskSpacePolicy(
    boolean rejectsGrowth, Optional<HealthReport> transferee, long nextTransferNanos) {
  /// Long enough for members that share a disk to notice that it is nearly full.
  static final Duration TRANSFER_DELAY = Duration.ofSeconds(2);

  /// A transfer that fails blocks writes for an election timeout, so attempts must be rare.
  static final Duration TRANSFER_INTERVAL = Duration.ofSeconds(30);

  static DiskSpacePolicy initial(long nowNanos) {
    return new DiskSpacePolicy(false, Optional.empty(), nowNanos + TRANSFER_DELAY.toNanos());
  }

  /// Returns the decision of the member with the ID `self`, given new reports.
  DiskSpacePolicy next(DiskSpaceGuard.Voters voters, long self, long nowNanos) {
    List<HealthReport> available = voters.available();
    List<HealthReport> withRoom = available.stream().filter(it -> !isNearlyFull(it)).toList();
    boolean rejects =
        available.size() < voters.quorum() ? rejectsGrowth : withRoom.size() < voters.quorum();

    if (available.stream().noneMatch(it -> id(it) == self && isLeader(it) && isNearlyFull(it))) {
      long delayedNanos = nowNanos + TRANSFER_DELAY.toNanos();
      return new DiskSpacePolicy(rejects, Optional.empty(), later(nextTransferNanos, delayedNanos));
    }
    Optional<HealthReport> target =
        withRoom.stream()
            .filter(it -> it.getRaft().getLeaderId() == self && !voters.isLagging().test(it))
            .max(Comparator.comparingLong(it -> it.getDisk().getDataSpace().getFreeBytes()));
    return target.isPresent() && nowNanos - nextTransferNanos >= 0
        ? new DiskSpacePolicy(rejects, target, nowNanos + TRANSFER_INTERVAL.toNanos())
        : new DiskSpacePolicy(rejects, Optional.empty(), nextTransferNanos);
  }

  private static long id(HealthReport report) {
    return report.getHealth().getMember().getId();
  }

  private static boolean isLeader(HealthReport report) {
    return report.getHealth().getRole() == Role.LEADER;
  }

  private static boolean isNearlyFull(HealthReport report) {
    return report.getDisk().getDataSpace().getNearlyFull()
        || report.getDisk().getLogSpace().getNearlyFull();
  }

  private static long later(long firstNanos, long secondNanos) {
    return firstNanos - secondNanos > 0 ? firstNanos : secondNanos;
  }
}
