package io.kvorum.raft.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.HashVote.Verdict;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checks which state counts as correct (raft-S12). Each letter is one member's hash, and a dash is
/// a member that has reported none. The first member is the one that is judged.
class HashVoteTest {
  @ParameterizedTest
  @CsvSource({
    "a, CONFIRMED",
    "aa, CONFIRMED",
    "a-, UNCONFIRMED",
    "ab, SPLIT",
    "aaa, CONFIRMED",
    "aa-, CONFIRMED",
    "aab, CONFIRMED",
    "abb, OUTVOTED",
    "a--, UNCONFIRMED",
    "ab-, SPLIT",
    "abc, SPLIT",
    "aabb, SPLIT",
    "abbb, OUTVOTED",
    "aa---, UNCONFIRMED",
    "abb--, SPLIT",
    "abbcc, SPLIT",
    "aabbb, OUTVOTED",
    "abbb-, OUTVOTED",
    "abcaa, CONFIRMED"
  })
  void voter_isJudgedByAMajorityOfAllVoters(String voters, Verdict expected) {
    assertThat(decide("", voters)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "a, aa-, CONFIRMED",
    "a, bb-, OUTVOTED",
    "aaa, bba, OUTVOTED",
    "a, a--, UNCONFIRMED",
    "ab, a--, UNCONFIRMED",
    "a, ---, UNCONFIRMED",
    "a, b--, SPLIT",
    "a, ab, SPLIT"
  })
  void learner_isJudgedButHasNoVote(String learners, String voters, Verdict expected) {
    assertThat(decide(learners, voters)).isEqualTo(expected);
  }

  private static Verdict decide(String learners, String voters) {
    String members = learners + voters;
    Set<MemberId> voterIds = new HashSet<>();
    Map<MemberId, Long> hashes = new HashMap<>();
    for (int i = 0; i < members.length(); i++) {
      MemberId member = new MemberId(i + 1L);
      if (i >= learners.length()) {
        voterIds.add(member);
      }
      if (members.charAt(i) != '-') {
        hashes.put(member, 1_000L * members.charAt(i)); // beyond the cache of boxed values
      }
    }
    return HashVote.decide(new MemberId(1), voterIds, Set.of(), hashes);
  }
}
