package io.kvorum.server.recovery.repair;

import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.Quorum;
import io.kvorum.replica.proto.storage.Member;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/// Decides whether a member repairs its store. Pure.
final class RepairPolicy {
  /// With fewer voters, the others are not a majority, so they cannot confirm a snapshot.
  static final int MIN_VOTERS = 3;

  /// More repairs within [#WINDOW] point to a failing disk or a bug.
  static final int MAX_REPAIRS = 3;

  static final Duration WINDOW = Duration.ofHours(24);

  private RepairPolicy() {}

  static boolean hasEnoughVoters(List<Member> members) {
    return members.stream().filter(member -> !member.getLearner()).count() >= MIN_VOTERS;
  }

  static boolean isMajority(Set<MemberId> voters, Predicate<MemberId> isCounted) {
    return Quorum.of(Configuration.ofVoters(voters)).hasQuorum(isCounted);
  }

  /// Returns whether another repair would be too many. The clock may have been set back.
  static boolean isAtLimit(List<Instant> repairs, Instant now) {
    return repairs.stream()
            .filter(repair -> Duration.between(repair, now).abs().compareTo(WINDOW) < 0)
            .count()
        >= MAX_REPAIRS;
  }
}
