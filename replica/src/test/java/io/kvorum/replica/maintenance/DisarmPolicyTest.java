package io.kvorum.replica.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.proto.command.QuotaAlarm;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.Alarms;
import io.kvorum.replica.state.Alarms.Alarm;
import io.kvorum.replica.state.ClusterState;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DisarmPolicyTest {
  private static final int SELF = 5;
  private static final int OTHER = 6;
  private static final int REMOVED = 7;

  private DisarmPolicy policy = new DisarmPolicy(new MemberId(SELF), 1000, 10);
  private Alarms alarms = Alarms.NONE;
  private RoleKind role = RoleKind.FOLLOWER;
  private long compacted = 10;

  @Test
  void ownAlarm_aMinuteBelowNinetyPercent_isDue() {
    raise(SELF, AlarmType.NOSPACE, OptionalLong.of(17));

    assertThat(next(0, 900)).isEmpty();
    assertThat(next(100, 900)).isEmpty();
    assertThat(next(101, 899)).isEmpty();
    assertThat(next(160, 899)).isEmpty();
    assertThat(next(161, 899)).contains(clear(SELF, 17));
    assertThat(next(162, 899)).contains(clear(SELF, 17));
  }

  @Test
  void ownAlarm_aCompactionLeavesLessThanThreeQuarters_isDueAfterTenSeconds() {
    assertThat(next(0, 999)).isEmpty();
    raise(SELF, AlarmType.NOSPACE, OptionalLong.of(17));
    compacted = 20;

    assertThat(next(1, 749)).isEmpty();
    assertThat(next(10, 749)).isEmpty();
    assertThat(next(11, 750)).isEmpty();
    assertThat(next(11, 749)).contains(clear(SELF, 17));
  }

  @Test
  void smallStore_compactedBeforeTheAlarm_waitsTheMinute() {
    assertThat(next(0, 1)).isEmpty();
    compacted = 20;
    assertThat(next(1, 1)).isEmpty();
    raise(SELF, AlarmType.NOSPACE, OptionalLong.of(17));

    assertThat(next(2, 1)).isEmpty();
    assertThat(next(61, 1)).isEmpty();
  }

  @Test
  void smallStore_oversizedRequestsRaiseTheAlarm_eachStartsTheMinute() {
    assertThat(next(0, 1)).isEmpty();
    raise(SELF, AlarmType.NOSPACE, OptionalLong.of(17));
    assertThat(next(100, 1)).isEmpty();
    raise(SELF, AlarmType.NOSPACE, OptionalLong.of(23));

    assertThat(next(150, 1)).isEmpty();
    assertThat(next(209, 1)).isEmpty();
    assertThat(next(210, 1)).contains(clear(SELF, 23));
  }

  @Test
  void restartedWithoutAQuota_aMinuteLater_ownAlarmIsDue() {
    policy = new DisarmPolicy(new MemberId(SELF), -1, 10);
    raise(SELF, AlarmType.NOSPACE, OptionalLong.of(17));

    assertThat(next(100, 5000)).isEmpty();
    assertThat(next(160, 5000)).contains(clear(SELF, 17));
  }

  @Test
  void alarmOfARemovedMember_storeIsFull_isDueOnTheLeaderOnly() {
    raise(OTHER, AlarmType.NOSPACE, OptionalLong.of(11));
    raise(REMOVED, AlarmType.NOSPACE, OptionalLong.of(17));

    assertThat(next(0, 999)).isEmpty();
    role = RoleKind.LEADER;
    assertThat(next(1, 999)).contains(clear(REMOVED, 17));
  }

  @Test
  void alarmsOfClientsAndOtherMembersAndCorrupt_anHourLater_areNotDue() {
    role = RoleKind.LEADER;
    raise(OTHER, AlarmType.NOSPACE, OptionalLong.of(17));
    for (int member : new int[] {SELF, REMOVED}) {
      raise(member, AlarmType.NOSPACE, OptionalLong.empty());
      raise(member, AlarmType.CORRUPT, OptionalLong.empty());
    }

    assertThat(next(0, 1)).isEmpty();
    assertThat(next(3600, 1)).isEmpty();
  }

  private void raise(long member, AlarmType type, OptionalLong index) {
    alarms = alarms.with(new Alarm(new MemberId(member), type), index);
  }

  private Optional<QuotaAlarm> next(long seconds, long sizeBytes) {
    Membership membership = Membership.newBuilder().addRemoved(REMOVED).build();
    ClusterState cluster = new ClusterState(alarms, membership, Optional.empty());
    return policy.next(TimeUnit.SECONDS.toNanos(seconds), cluster, role, sizeBytes, compacted);
  }

  private static QuotaAlarm clear(long member, long index) {
    return QuotaAlarm.newBuilder().setMemberId(member).setClearIndex(index).build();
  }
}
