package io.kvorum.mvcc.rocks;

import io.kvorum.invariant.Invariant;

/// When, by whom and why a revision was created. Stored in the revision's first history entry
/// (spec/mvcc.md §2.3).
///
/// @param timeMillis milliseconds since the Unix epoch
/// @param user the name of the authenticated user; empty if there is none
public record RevisionMetadata(long timeMillis, String user, Cause cause) {
  /// What created a revision.
  public enum Cause {
    /// A client's put, delete, transaction or lease revocation.
    REQUEST,
    /// A member's own write, such as removing the key of an abandoned lock call.
    INTERNAL,
    /// The leader's revocation of an expired lease.
    LEASE_EXPIRY
  }

  public RevisionMetadata {
    Invariant.check(timeMillis >= 0, "negative revision time: %d", timeMillis);
  }

  /// Returns this metadata with its time raised to at least `minTimeMillis`.
  public RevisionMetadata notBefore(long minTimeMillis) {
    return timeMillis >= minTimeMillis ? this : new RevisionMetadata(minTimeMillis, user, cause);
  }
}
