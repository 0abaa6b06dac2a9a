package io.kvorum.replica.standby;

import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.replica.state.Alarms;
import java.util.random.RandomGenerator;

/// The member IDs of the CORRUPT alarms with which standbys fence their sources. In hexadecimal,
/// they are `fe9ced` followed by ten random digits.
public final class FenceIds {
  private static final long PREFIX = 0xfe9ced;
  private static final int RANDOM_BITS = 40;

  private FenceIds() {}

  public static long next(RandomGenerator random) {
    return PREFIX << RANDOM_BITS | random.nextLong(1L << RANDOM_BITS);
  }

  public static boolean isFence(long memberId) {
    return memberId >>> RANDOM_BITS == PREFIX;
  }

  /// Returns whether a standby has fenced the cluster, and so may have taken its place.
  public static boolean isFenced(Alarms alarms) {
    return alarms.ofType(AlarmType.CORRUPT).stream()
        .anyMatch(alarm -> isFence(alarm.getMemberID()));
  }
}
