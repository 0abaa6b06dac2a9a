package io.kvorum.client.core;

import java.util.random.RandomGenerator;

/// The IDs of the leases that the Java client shares among unrelated keys with a TTL. Revoking one
/// to delete a key would delete the others too, so a member refuses that (decision 22).
public final class SharedLeaseIds {
  /// The upper 24 bits, which are arbitrary.
  private static final long PREFIX = 0x77154a;

  private static final int RANDOM_BITS = 40;

  private SharedLeaseIds() {}

  public static long next(RandomGenerator random) {
    return PREFIX << RANDOM_BITS | random.nextLong(1L << RANDOM_BITS);
  }

  public static boolean contains(long id) {
    return id >>> RANDOM_BITS == PREFIX;
  }
}
