package io.kvorum.raft.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.VoteTally.Response;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checks quorum arithmetic against its definition: a quorum contains a majority of the voters and
/// a majority of the outgoing voters (raft-M5).
class QuorumTest {
  private static final List<Response> RESPONSES = List.of(Response.values());

  private final SplittableRandom random = new SplittableRandom(20_251);

  @Test
  void randomConfigurations_quorumValue_isLargestValueReachedByQuorum() {
    for (int run = 0; run < 20_000; run++) {
      Configuration configuration = randomConfiguration();
      Map<MemberId, Long> values = new TreeMap<>();
      configuration.members().forEach(member -> values.put(member, random.nextLong(12)));

      long reached =
          Quorum.of(configuration).quorumValue(member -> values.getOrDefault(member, 0L));

      long expected =
          LongStream.range(0, 12)
              .filter(candidate ->
                  hasQuorum(configuration, member -> values.getOrDefault(member, 0L) >= candidate))
              .max()
              .orElse(0);
      assertThat(reached).as("%s %s", configuration, values).isEqualTo(expected);
    }
  }

  @Test
  void randomConfigurations_vote_isDecidedWhenNoRemainingResponseCanChangeIt() {
    for (int run = 0; run < 20_000; run++) {
      Configuration configuration = randomConfiguration();
      Map<MemberId, Response> responses = new TreeMap<>();
      VoteTally tally = new VoteTally();
      for (MemberId member : configuration.members()) {
        Response response = RESPONSES.get(random.nextInt(RESPONSES.size()));
        responses.put(member, response);
        if (response != Response.MISSING) {
          tally.record(member, response);
        }
      }

      VoteResult outcome = tally.result(Quorum.of(configuration));

      boolean isWon = hasQuorum(configuration, member -> responses.get(member) == Response.GRANTED);
      boolean canBeWon =
          hasQuorum(configuration, member -> responses.get(member) != Response.REJECTED);
      assertThat(outcome)
          .as("%s %s", configuration, responses)
          .isEqualTo(isWon ? VoteResult.WON : canBeWon ? VoteResult.PENDING : VoteResult.LOST);
    }
  }

  @Test
  void randomConfigurations_quorumPresence_matchesDefinition() {
    for (int run = 0; run < 20_000; run++) {
      Configuration configuration = randomConfiguration();
      NavigableSet<MemberId> present = randomMembers(8);

      assertThat(Quorum.of(configuration).hasQuorum(present::contains))
          .as("%s %s", configuration, present)
          .isEqualTo(hasQuorum(configuration, present::contains));
    }
  }

  /// raft-R9: the acknowledged indexes of the voters, and the index that they commit.
  @ParameterizedTest
  @CsvSource({
    "7, 7",
    "7 3, 3",
    "3 7, 3",
    "9 5 1, 5",
    "1 1 9, 1",
    "9 9 0, 9",
    "4 3 2 1, 2",
    "9 9 9 0, 9",
    "9 9 0 0, 0",
    "5 4 3 2 1, 3",
    "9 9 9 0 0, 9",
    "6 5 4 3 2 1, 3",
    "7 6 5 4 3 2 1, 4",
    "0 0 0 9 9 9 9, 9",
  })
  void simpleMajority_ackedIndexes_yieldCommitIndex(String values, long expected) {
    assertThat(Quorum.of(voters(values)).quorumValue(ackedIndexes(values))).isEqualTo(expected);
  }

  /// raft-E6: the voters' responses in order: `+`, `-` or none.
  @ParameterizedTest
  @CsvSource({
    "+, WON",
    "-, LOST",
    "., PENDING",
    "+ +, WON",
    "+ ., PENDING",
    "+ -, LOST",
    ". -, LOST",
    "+ + ., WON",
    "+ - ., PENDING",
    "- - ., LOST",
    "+ . ., PENDING",
    "+ + - -, LOST",
    "+ + . -, PENDING",
    "+ + + -, WON",
    "+ + - - ., PENDING",
    "- - - + +, LOST",
    "+ + + - -, WON",
  })
  void simpleMajority_votes_decideOutcome(String responses, VoteResult expected) {
    VoteTally tally = new VoteTally();
    String[] tokens = responses.split(" ", -1);
    for (int i = 0; i < tokens.length; i++) {
      if (!tokens[i].equals(".")) {
        tally.record(
            new MemberId(i + 1), tokens[i].equals("+") ? Response.GRANTED : Response.REJECTED);
      }
    }

    assertThat(tally.result(Quorum.of(voters(responses)))).isEqualTo(expected);
  }

  /// raft-M5, mutant 20: neither the majority of one half nor that of the union is enough.
  @Test
  void jointConfiguration_majorityOfOneHalfOrUnion_isNotQuorum() {
    Quorum joint = Quorum.of(joint(members(1, 2, 3), members(3, 4, 5)));

    assertThat(joint.hasQuorum(members(1, 2, 3)::contains)).isFalse();
    assertThat(joint.hasQuorum(members(3, 4, 5)::contains)).isFalse();
    assertThat(joint.hasQuorum(members(1, 2, 4)::contains)).isFalse();
    assertThat(joint.hasQuorum(members(1, 3, 4)::contains)).isTrue();
    assertThat(joint.hasQuorum(members(1, 2, 4, 5)::contains)).isTrue();
  }

  /// raft-M5: the halves are symmetric, and two equal halves behave like one.
  @Test
  void randomConfigurations_halvesSwapped_yieldSameResult() {
    for (int run = 0; run < 20_000; run++) {
      NavigableSet<MemberId> first = randomMembers(7);
      NavigableSet<MemberId> second = randomMembers(7);
      Map<MemberId, Long> values = new TreeMap<>();
      VoteTally tally = new VoteTally();
      for (long id = 1; id <= 8; id++) {
        values.put(new MemberId(id), random.nextLong(12));
        Response response = RESPONSES.get(random.nextInt(RESPONSES.size()));
        if (response != Response.MISSING) {
          tally.record(new MemberId(id), response);
        }
      }
      Quorum one = Quorum.of(joint(first, second));
      Quorum other = Quorum.of(joint(second, first));
      Quorum twice = Quorum.of(joint(first, first));
      Quorum once = Quorum.of(Configuration.ofVoters(first));

      assertThat(one.quorumValue(values::get)).isEqualTo(other.quorumValue(values::get));
      assertThat(tally.result(one)).isEqualTo(tally.result(other));
      assertThat(twice.quorumValue(values::get)).isEqualTo(once.quorumValue(values::get));
      assertThat(tally.result(twice)).isEqualTo(tally.result(once));
    }
  }

  /// raft-I16: two disjoint sets are never both quorums of one configuration. Learners do not help.
  @Test
  void randomConfigurations_setAndComplement_areNotBothQuorums() {
    for (int run = 0; run < 20_000; run++) {
      Quorum quorum = Quorum.of(randomConfiguration());
      NavigableSet<MemberId> some = randomMembers(8);

      assertThat(
              quorum.hasQuorum(some::contains)
                  && quorum.hasQuorum(member -> !some.contains(member)))
          .isFalse();
    }
  }

  /// raft-M1: learners, including staged ones, do not count toward a quorum.
  @Test
  void learners_present_doNotCount() {
    Configuration withLearners = Configuration.of(members(1, 2, 3), members(4, 5));
    Configuration staged =
        new Configuration(members(1, 2, 3), members(1, 2, 3, 4), members(5), members(4), false);

    assertThat(Quorum.of(withLearners).hasQuorum(members(1, 4, 5)::contains)).isFalse();
    assertThat(Quorum.of(staged).hasQuorum(members(1, 4, 5)::contains)).isFalse();
    assertThat(Quorum.of(staged).hasQuorum(members(1, 2, 5)::contains)).isFalse();
    assertThat(Quorum.of(staged).hasQuorum(members(1, 2, 4)::contains)).isTrue();
  }

  /// raft-E6: a late or duplicate response is ignored.
  @Test
  void duplicateResponse_recorded_isIgnored() {
    VoteTally tally = new VoteTally();
    MemberId voter = new MemberId(3);
    tally.record(voter, Response.REJECTED);

    tally.record(voter, Response.GRANTED);

    assertThat(tally.result(Quorum.of(Configuration.ofVoters(Collections.singleton(voter)))))
        .isEqualTo(VoteResult.LOST);
  }

  @Test
  void noVoters_quorumIsNeverReached() {
    Quorum noVoters = Quorum.of(Configuration.EMPTY);

    assertThat(noVoters.quorumValue(_ -> 17)).isZero();
    assertThat(noVoters.hasQuorum(_ -> true)).isFalse();
    assertThat(new VoteTally().result(noVoters)).isEqualTo(VoteResult.LOST);
  }

  private Configuration randomConfiguration() {
    NavigableSet<MemberId> voters = randomMembers(7);
    return random.nextBoolean() ? joint(voters, randomMembers(7)) : Configuration.ofVoters(voters);
  }

  private static Configuration joint(
      NavigableSet<MemberId> voters, NavigableSet<MemberId> outgoing) {
    NavigableSet<MemberId> none = Collections.emptyNavigableSet();
    return new Configuration(voters, outgoing, none, none, false);
  }

  /// Returns a configuration with one voter per space-separated token.
  private static Configuration voters(String tokens) {
    NavigableSet<MemberId> voters = new TreeSet<>();
    for (int i = tokens.split(" ", -1).length; i > 0; i--) {
      voters.add(new MemberId(i));
    }
    return Configuration.ofVoters(voters);
  }

  private static ToLongFunction<MemberId> ackedIndexes(String values) {
    String[] tokens = values.split(" ", -1);
    return member -> Long.parseLong(tokens[(int) member.value() - 1]);
  }

  private static NavigableSet<MemberId> members(long... ids) {
    NavigableSet<MemberId> members = new TreeSet<>();
    for (long id : ids) {
      members.add(new MemberId(id));
    }
    return members;
  }

  private NavigableSet<MemberId> randomMembers(int max) {
    NavigableSet<MemberId> members = new TreeSet<>();
    for (int count = random.nextInt(1, max + 1); count > 0; count--) {
      members.add(new MemberId(random.nextInt(1, 9)));
    }
    return members;
  }

  private static boolean hasQuorum(Configuration configuration, Predicate<MemberId> isPresent) {
    return hasMajority(configuration.voters(), isPresent)
        && (!configuration.isJoint() || hasMajority(configuration.outgoing(), isPresent));
  }

  private static boolean hasMajority(Collection<MemberId> voters, Predicate<MemberId> isPresent) {
    return 2 * voters.stream().filter(isPresent).count() > voters.size();
  }
}
