package io.kvorum.raft.recovery;

import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.util.Set;

/// Decides whether the leader may swap a member that has lost its data for a new learner
/// (raft-M16).
public final class ReplacementPolicy {
  private ReplacementPolicy() {}

  /// Whether the replacement may be proposed, and if not, why.
  public enum Verdict {
    ALLOWED,
    NOT_A_MEMBER,
    /// The member is running, so whoever asks is a second process with its name.
    MEMBER_IS_UP,
    /// The learner of an earlier replacement has not been promoted yet.
    REPLACEMENT_IN_PROGRESS,
    NO_QUORUM
  }

  /// Decides a request to replace `target`.
  ///
  /// @param configuration the leader's configuration, with no change pending
  /// @param up the members that the leader is in contact with, including itself
  /// @param replacements the learners that have replaced a voter and await their promotion
  public static Verdict decide(
      Configuration configuration, MemberId target, Set<MemberId> up, Set<MemberId> replacements) {
    if (!configuration.members().contains(target)) {
      return Verdict.NOT_A_MEMBER;
    }
    if (up.contains(target)) {
      return Verdict.MEMBER_IS_UP;
    }
    if (configuration.isVoter(target) && !replacements.isEmpty()) {
      return Verdict.REPLACEMENT_IN_PROGRESS;
    }
    long upVoters = configuration.voters().stream().filter(up::contains).count();
    return upVoters > configuration.voters().size() / 2 ? Verdict.ALLOWED : Verdict.NO_QUORUM;
  }
}
