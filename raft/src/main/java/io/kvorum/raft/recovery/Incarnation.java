package io.kvorum.raft.recovery;

import java.util.HexFormat;
import java.util.random.RandomGenerator;

/// One life of a cluster, from its bootstrap, restore or forced recovery (decision 20). Cluster IDs
/// are derived from flags, and so cannot tell these apart.
///
/// @param origin identifies the state that the cluster started from, or 0 for an empty store
/// @param id random; 0 until the first quorum has committed one
public record Incarnation(long origin, long id) {
  /// The incarnation of a member that has no data yet.
  public static final Incarnation NONE = new Incarnation(0, 0);

  /// Returns an ID for a new incarnation, which is never 0.
  public static long newId(RandomGenerator random) {
    return random.nextLong() | 1;
  }

  /// Returns the incarnation that a forced recovery starts. No other has its origin.
  public static Incarnation forced(long id) {
    return new Incarnation(id, id);
  }

  public boolean isCommitted() {
    return id != 0;
  }

  /// Returns whether members of the two incarnations may form one cluster. Symmetric.
  public boolean matches(Incarnation other) {
    if (isCommitted() && other.isCommitted()) {
      return id == other.id;
    }
    return origin == other.origin || equals(NONE) || other.equals(NONE);
  }

  /// Returns whether both were restored, and one has never had a quorum, as happens if the members
  /// of one cluster are restored differently.
  public boolean mayBeRestoredAlongWith(Incarnation other) {
    return isRestored() && other.isRestored() && !(isCommitted() && other.isCommitted());
  }

  private boolean isRestored() {
    return origin != 0 && origin != id;
  }

  /// Returns the ID as 16 hexadecimal digits, or a description if there is none.
  @Override
  public String toString() {
    if (isCommitted()) {
      return HexFormat.of().toHexDigits(id);
    }
    return origin == 0 ? "(unknown)" : "(restored from backup " + Long.toHexString(origin) + ")";
  }
}
