package io.kvorum.lease;

/// An entry in a lease listing, ordered by deadline and then by ID.
///
/// @param deadlineNanos the expiration time; 0 on a follower, which does not track deadlines
public record ListedLease(LeaseId id, long deadlineNanos) implements Comparable<ListedLease> {
  @Override
  public int compareTo(ListedLease other) {
    int byDeadline = Long.compare(deadlineNanos, other.deadlineNanos);
    return byDeadline != 0 ? byDeadline : id.compareTo(other.id);
  }
}
