package io.kvorum.replica.command;

/// Why a membership change is refused (spec/api.md §3.5).
public enum MembershipRefusal {
  /// A peer URL is invalid, or there is none.
  BAD_URLS,
  /// The id of the new member belongs to another member, or to one that was removed.
  MEMBER_EXISTS,
  /// There is no such member, or it was removed.
  MEMBER_NOT_FOUND,
  /// Another member has one of the peer URLs.
  PEER_URL_EXISTS,
  /// The cluster already has the maximum number of learners.
  TOO_MANY_LEARNERS,
  /// The member cannot be promoted, because it already votes.
  NOT_A_LEARNER,
  /// The learner cannot be promoted, because it lags too far behind the leader.
  LEARNER_NOT_READY,
  /// After the change, too few of the voters would be members that have ever started.
  NOT_ENOUGH_STARTED,
  /// Too few voters have been connected recently.
  UNHEALTHY
}
