package io.kvorum.server.health.metrics;

import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.raft.membership.MemberId;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/// Exports alarms as etcd does: one series per active alarm in the cluster, plus one per alarm type
/// for this member, whether or not it is active. Thread-safe.
final class AlarmMetrics {
  private final MemberId self;
  private final Supplier<List<AlarmMember>> activeAlarms;
  private final MultiGauge gauge;

  AlarmMetrics(Meters meters, MemberId self, Supplier<List<AlarmMember>> activeAlarms) {
    this.self = self;
    this.activeAlarms = activeAlarms;
    this.gauge =
        meters.multiGauge(
            "etcd_debugging_server_alarms", "Whether the alarm is active (1) or not (0).");
  }

  /// Updates the series to match the active alarms.
  void refresh() {
    Map<AlarmMember, Integer> values =
        new TreeMap<>((a, b) -> tags(a).toString().compareTo(tags(b).toString()));
    values.put(localAlarm(AlarmType.NOSPACE), 0);
    values.put(localAlarm(AlarmType.CORRUPT), 0);
    activeAlarms.get().forEach(alarm -> values.put(alarm, 1));
    List<MultiGauge.Row<?>> updatedRows = new ArrayList<>();
    values.forEach((alarm, value) -> updatedRows.add(MultiGauge.Row.of(tags(alarm), value)));
    gauge.register(updatedRows, true);
  }

  private AlarmMember localAlarm(AlarmType type) {
    return AlarmMember.newBuilder().setMemberID(self.value()).setAlarm(type).build();
  }

  private static Tags tags(AlarmMember alarm) {
    return Tags.of(
        "server_id",
        new MemberId(alarm.getMemberID()).toString(),
        "alarm_type",
        alarm.getAlarm().name());
  }
}
