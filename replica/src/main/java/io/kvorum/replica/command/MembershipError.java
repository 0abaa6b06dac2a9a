package io.kvorum.replica.command;

/// The reason a membership change is rejected (spec/api.md §3.5).
public enum MembershipError {
  /// The peer URLs are missing or invalid.
  INVALID_URLS,
  /// The new member's ID belongs to an existing or removed member.
  MEMBER_EXISTS,
  /// The member does not exist or has been removed.
  MEMBER_NOT_FOUND,
  /// One of the peer URLs is in use by another member.
  PEER_URL_EXISTS,
  /// The cluster already has the maximum number of learners.
  TOO_MANY_LEARNERS,
  /// The member to promote is already a voter.
  NOT_A_LEARNER,
  /// The learner to promote is too far behind the leader.
  LEARNER_NOT_READY,
  /// Too few of the voters in the new configuration have ever started.
  NOT_ENOUGH_STARTED,
  /// Too few voters have been connected recently.
  UNHEALTHY,
  /// The member to replace is not known to be down.
  MEMBER_IS_UP,
  /// The learner that has replaced another voter has not been promoted yet.
  REPLACEMENT_IN_PROGRESS,
  /// A member has asked to be added with a peer URL of a member that an operator has removed.
  REMOVED_BY_OPERATOR
}
