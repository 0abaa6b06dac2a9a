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

  private static final int FORMAT = 1;

  private final NavigableSet<Alarm> raised;

  private Alarms(NavigableSet<Alarm> raised) {
    this.raised = raised;
  }

  public record Alarm(MemberId member, AlarmType type) implements Comparable<Alarm> {
    private static final Comparator<Alarm> ORDER =
        Comparator.comparing(Alarm::member).thenComparingInt(alarm -> alarm.type().getNumber());

    @Override
    public int compareTo(Alarm other) {
      return ORDER.compare(this, other);
    }

    public AlarmMember toApi() {
      return AlarmMember.newBuilder().setMemberID(member.value()).setAlarm(type).build();
    }
  }

  /// Returns all active alarms as API messages.
  public List<AlarmMember> all() {
    return raised.stream().map(Alarm::toApi).toList();
  }

  public boolean isEmpty() {
    return raised.isEmpty();
  }

  /// Returns whether an alarm of this type is active for any member.
  public boolean isRaised(AlarmType type) {
    for (Alarm alarm : raised) { // hot path: avoid streams
      if (alarm.type() == type) {
        return true;
      }
    }
    return false;
  }

  /// Returns whether an alarm of this type is active for the given member.
  public boolean isRaised(MemberId member, AlarmType type) {
    return contains(new Alarm(member, type));
  }

  public boolean contains(Alarm alarm) {
    return raised.contains(alarm);
  }

  public List<AlarmMember> ofType(AlarmType type) {
    List<AlarmMember> matching = new ArrayList<>();
    for (Alarm alarm : raised) {
      if (alarm.type() == type) {
        matching.add(alarm.toApi());
      }
    }
    return matching;
  }

  public Alarms with(Alarm alarm) {
    NavigableSet<Alarm> next = new TreeSet<>(raised);
    next.add(alarm);
    return new Alarms(next);
  }

  public Alarms without(Alarm alarm) {
    NavigableSet<Alarm> next = new TreeSet<>(raised);
    next.remove(alarm);
    return new Alarms(next);
  }

  public ByteString encode() {
    var record = io.kvorum.replica.proto.storage.Alarms.newBuilder().setVersion(FORMAT);
    for (Alarm alarm : raised) {
      record.addAlarms(
          io.kvorum.replica.proto.storage.Alarm.newBuilder()
              .setMemberId(alarm.member().value())
              .setType(alarm.type()));
    }
    return record.build().toByteString();
  }

  static Alarms decode(ByteString bytes) {
    var record = StoredFact.ALARMS.parse(bytes, io.kvorum.replica.proto.storage.Alarms.parser());
    StoredFact.ALARMS.checkFormat(record.getVersion(), FORMAT);
    NavigableSet<Alarm> raised = new TreeSet<>();
    for (var alarm : record.getAlarmsList()) {
      raised.add(new Alarm(new MemberId(alarm.getMemberId()), alarm.getType()));
    }
    return new Alarms(raised);
  }
}
