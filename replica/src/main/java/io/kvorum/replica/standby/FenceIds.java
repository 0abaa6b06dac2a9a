package io.kvorum.replica.standby;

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
}
