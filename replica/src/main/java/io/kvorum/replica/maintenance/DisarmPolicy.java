package io.kvorum.replica.maintenance;

import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.proto.command.QuotaAlarm;
import io.kvorum.replica.state.Alarms.Alarm;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/// Decides which NOSPACE alarm a member should clear (spec/api.md §3.6). The caller supplies the
/// time and the state.
///
/// Not thread-safe.
final class DisarmPolicy {
  /// A request that does not fit can raise the alarm in a store of any size. Without a delay,
  /// nobody would see that alarm, and one near the quota would come and go.
  private static final long DELAY_NANOS = Duration.ofMinutes(1).toNanos();

  /// The delay once a compaction has made ample room. etcd's tests, and scripts like them, expect
  /// to find the alarm just after they have compacted.
  private static final long SHORT_DELAY_NANOS = Duration.ofSeconds(10).toNanos();

  private final MemberId self;
  private final long thresholdBytes;

  /// Below this size, a compaction has made ample room.
  private final long ampleBytes;

  /// The compacted revision when this member last had no alarm, or when it started.
  private long compactedBefore;

  /// The raised index of this member's alarm, if the store has been below the threshold ever since
  /// `sinceNanos`.
  private OptionalLong waitingIndex = OptionalLong.empty();

  private long sinceNanos;

  /// @param quotaBytes this member's quota, or a negative value if it has none
  DisarmPolicy(MemberId self, long quotaBytes, long compactedRevision) {
    this.self = self;
    this.compactedBefore = compactedRevision;
    this.thresholdBytes = quotaBytes < 0 ? Long.MAX_VALUE : thresholdBytes(quotaBytes);
    this.ampleBytes = quotaBytes < 0 ? Long.MAX_VALUE : quotaBytes - quotaBytes / 4;
  }

  /// Returns the size that the store must stay below, which is 90% of the quota.
  static long thresholdBytes(long quotaBytes) {
    return quotaBytes - quotaBytes / 10;
  }

  /// Returns a command that clears an alarm, if one is due. It remains due until it has taken
  /// effect.
  Optional<QuotaAlarm> next(
      long nowNanos, ClusterState cluster, RoleKind role, long sizeBytes, long compactedRevision) {
    OptionalLong raised = raisedIndex(cluster, self);
    if (raised.isEmpty()) {
      compactedBefore = compactedRevision;
    }
    OptionalLong index = sizeBytes < thresholdBytes ? raised : OptionalLong.empty();
    if (!index.equals(waitingIndex)) {
      waitingIndex = index;
      sinceNanos = nowNanos;
    }
    boolean hasMadeRoom = compactedRevision > compactedBefore && sizeBytes < ampleBytes;
    long delayNanos = hasMadeRoom ? SHORT_DELAY_NANOS : DELAY_NANOS;
    if (index.isPresent() && nowNanos - sinceNanos >= delayNanos) {
      return Optional.of(clear(self, index.getAsLong()));
    }
    return role == RoleKind.LEADER ? nextOfRemovedMember(cluster) : Optional.empty();
  }

  private static Optional<QuotaAlarm> nextOfRemovedMember(ClusterState cluster) {
    for (AlarmMember alarm : cluster.alarms().ofType(AlarmType.NOSPACE)) {
      MemberId member = new MemberId(alarm.getMemberID());
      OptionalLong index = raisedIndex(cluster, member);
      if (index.isPresent() && cluster.isRemoved(member)) {
        return Optional.of(clear(member, index.getAsLong()));
      }
    }
    return Optional.empty();
  }

  private static OptionalLong raisedIndex(ClusterState cluster, MemberId member) {
    return cluster.alarms().raisedIndex(new Alarm(member, AlarmType.NOSPACE));
  }

  private static QuotaAlarm clear(MemberId member, long index) {
    return QuotaAlarm.newBuilder().setMemberId(member.value()).setClearIndex(index).build();
  }
}
