package io.kvorum.lease;

/// A lease in the list of all leases, which is ordered by deadline and then by id.
///
/// @param deadlineNanos when the lease expires; 0 on a follower, which does not know
public record ListedLease(LeaseId id, long deadlineNanos) implements Comparable<ListedLease> {
  @Override
  public int compareTo(ListedLease other) {
    int byDeadline = Long.compare(deadlineNanos, other.deadlineNanos);
    return byDeadline != 0 ? byDeadline : id.compareTo(other.id);
  }
}
