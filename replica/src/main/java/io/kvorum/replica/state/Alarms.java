package io.kvorum.replica.state;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.raft.membership.MemberId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;

/// An immutable set of active alarms, sorted by member and type.
public final class Alarms {
  /// The empty set.
  public static final Alarms NONE = new Alarms(Collections.emptyNavigableMap());

  private static final int FORMAT_VERSION = 1;

  /// Maps each alarm to its [#raisedIndex].
  private final NavigableMap<Alarm, OptionalLong> active;

  private Alarms(NavigableMap<Alarm, OptionalLong> active) {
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
    return active.keySet().stream().map(Alarm::toProto).toList();
  }

  public boolean isEmpty() {
    return active.isEmpty();
  }

  /// Returns whether an alarm of this type is active for any member.
  public boolean isActive(AlarmType type) {
    for (Alarm alarm : active.keySet()) { // hot path: avoid streams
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
    return active.containsKey(alarm);
  }

  public List<AlarmMember> ofType(AlarmType type) {
    List<AlarmMember> matching = new ArrayList<>();
    for (Alarm alarm : active.keySet()) {
      if (alarm.type() == type) {
        matching.add(alarm.toProto());
      }
    }
    return matching;
  }

  /// Returns the log index at which a member last raised this alarm for its quota. Empty if the
  /// alarm is not active, or if it must stay until a client clears it (decision 11).
  public OptionalLong raisedIndex(Alarm alarm) {
    return active.getOrDefault(alarm, OptionalLong.empty());
  }

  /// Returns the alarms that are in this set but not in `other`.
  public List<Alarm> notIn(Alarms other) {
    return active.keySet().stream().filter(alarm -> !other.contains(alarm)).toList();
  }

  /// Adds an alarm, or replaces its [#raisedIndex].
  public Alarms with(Alarm alarm, OptionalLong raisedIndex) {
    NavigableMap<Alarm, OptionalLong> next = new TreeMap<>(active);
    next.put(alarm, raisedIndex);
    return new Alarms(next);
  }

  public Alarms without(Alarm alarm) {
    NavigableMap<Alarm, OptionalLong> next = new TreeMap<>(active);
    next.remove(alarm);
    return new Alarms(next);
  }

  public ByteString encode() {
    var record = io.kvorum.replica.proto.storage.Alarms.newBuilder().setVersion(FORMAT_VERSION);
    for (Alarm alarm : active.keySet()) {
      var stored =
          io.kvorum.replica.proto.storage.Alarm.newBuilder()
              .setMemberId(alarm.member().value())
              .setType(alarm.type());
      raisedIndex(alarm).ifPresent(stored::setRaisedIndex);
      record.addAlarms(stored);
    }
    return record.build().toByteString();
  }

  static Alarms decode(ByteString bytes) {
    var record =
        ClusterMetaKey.ALARMS.parse(bytes, io.kvorum.replica.proto.storage.Alarms.parser());
    ClusterMetaKey.ALARMS.checkFormat(record.getVersion(), FORMAT_VERSION);
    NavigableMap<Alarm, OptionalLong> active = new TreeMap<>();
    for (var alarm : record.getAlarmsList()) {
      active.put(
          new Alarm(new MemberId(alarm.getMemberId()), alarm.getType()),
          alarm.hasRaisedIndex() ? OptionalLong.of(alarm.getRaisedIndex()) : OptionalLong.empty());
    }
    return new Alarms(active);
  }
}
