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

/// Decides whether a member may repair its damaged store. Pure.
///
/// A repair overwrites the store, so the snapshot has to be right: a majority of the voters must
/// confirm it, without the damaged member. A repair also hides the cause of the damage, so the
/// number of repairs is limited.
final class RepairPolicy {
  /// With one or two voters, the undamaged ones are not a majority, so they cannot confirm a
  /// snapshot.
  static final int MIN_VOTERS = 3;

  /// The number of repairs allowed within [#WINDOW]. More point to a failing disk or a bug. A much
  /// higher limit would keep the peers busy sending snapshots to a broken member, and a limit of
  /// one would need an operator after two unrelated faults.
  static final int MAX_REPAIRS = 3;

  static final Duration WINDOW = Duration.ofHours(24);

  private RepairPolicy() {}

  static boolean hasEnoughVoters(List<Member> members) {
    return members.stream().filter(member -> !member.getLearner()).count() >= MIN_VOTERS;
  }

  static boolean isMajority(Set<MemberId> voters, Predicate<MemberId> isCounted) {
    return Quorum.of(Configuration.ofVoters(voters)).hasQuorum(isCounted);
  }

  /// Returns whether the member has used up its [#MAX_REPAIRS]. A repair that appears to be in the
  /// near future counts too, because the clock may have been set back.
  static boolean isAtLimit(List<Instant> repairs, Instant now) {
    return repairs.stream()
            .filter(repair -> Duration.between(repair, now).abs().compareTo(WINDOW) < 0)
            .count()
        >= MAX_REPAIRS;
  }
}
