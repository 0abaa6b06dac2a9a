package io.kvorum.replica.state;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.raft.membership.MemberId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/// An immutable set of active alarms, sorted by member and type.
public final class Alarms {
  /// The empty set.
  public static final Alarms NONE = new Alarms(Collections.emptyNavigableSet());

  private static final int FORMAT_VERSION = 1;

  private final NavigableSet<Alarm> active;

  private Alarms(NavigableSet<Alarm> active) {
    this.active = active;
  }

  public record Alarm(MemberId member, AlarmType type) implements Comparable<Alarm> {
    private static final Comparator<Alarm> ORDER =
        Comparator.comparing(Alarm::member).thenComparingInt(alarm -> alarm.type().getNumber());

    @Override
    public int compareTo(Alarm other) {
      return ORDER.compare(this, other);
    }

    public AlarmMember toProto() {
      return AlarmMember.newBuilder().setMemberID(member.value()).setAlarm(type).build();
    }
  }

  /// Returns all active alarms as API messages.
  public List<AlarmMember> all() {
    return active.stream().map(Alarm::toProto).toList();
  }

  public boolean isEmpty() {
    return active.isEmpty();
  }

  /// Returns whether an alarm of this type is active for any member.
  public boolean isActive(AlarmType type) {
    for (Alarm alarm : active) { // hot path: avoid streams
      if (alarm.type() == type) {
        return true;
      }
    }
    return false;
  }

  /// Returns whether an alarm of this type is active for the given member.
  public boolean isActive(MemberId member, AlarmType type) {
    return contains(new Alarm(member, type));
  }

  public boolean contains(Alarm alarm) {
    return active.contains(alarm);
  }

  public List<AlarmMember> ofType(AlarmType type) {
    List<AlarmMember> matching = new ArrayList<>();
    for (Alarm alarm : active) {
      if (alarm.type() == type) {
        matching.add(alarm.toProto());
      }
    }
    return matching;
  }

  public Alarms with(Alarm alarm) {
    NavigableSet<Alarm> next = new TreeSet<>(active);
    next.add(alarm);
    return new Alarms(next);
  }

  public Alarms without(Alarm alarm) {
    NavigableSet<Alarm> next = new TreeSet<>(active);
    next.remove(alarm);
    return new Alarms(next);
  }

  public ByteString encode() {
    var record = io.kvorum.replica.proto.storage.Alarms.newBuilder().setVersion(FORMAT_VERSION);
    for (Alarm alarm : active) {
      record.addAlarms(
          io.kvorum.replica.proto.storage.Alarm.newBuilder()
              .setMemberId(alarm.member().value())
              .setType(alarm.type()));
    }
    return record.build().toByteString();
  }

  static Alarms decode(ByteString bytes) {
    var record =
        ClusterMetaKey.ALARMS.parse(bytes, io.kvorum.replica.proto.storage.Alarms.parser());
    ClusterMetaKey.ALARMS.checkFormat(record.getVersion(), FORMAT_VERSION);
    NavigableSet<Alarm> active = new TreeSet<>();
    for (var alarm : record.getAlarmsList()) {
      active.add(new Alarm(new MemberId(alarm.getMemberId()), alarm.getType()));
    }
    return new Alarms(active);
  }
}
