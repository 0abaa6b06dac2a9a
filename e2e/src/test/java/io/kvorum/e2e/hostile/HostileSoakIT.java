package io.kvorum.e2e.hostile;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.Seeds;
import io.kvorum.e2e.hostile.Testbed.Member;
import io.kvorum.e2e.hostile.Testbed.Options;
import io.kvorum.e2e.hostile.Testbed.User;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// Runs random combinations of attacks against three members with 512 MiB each. No member may exit,
/// freeze or exceed its memory, there may be no election, and the [WellBehavedClient] of each
/// member must be served throughout.
///
/// | system property | meaning | default |
/// |---|---|---|
/// | `kvorum.hostile.seconds` | duration; 900 for a full run | 20 |
/// | `kvorum.hostile.attacks` | comma-separated names of [Attack]s | all |
/// | `kvorum.hostile.users` | comma-separated names of the attackers' [User]s | all three |
/// | `kvorum.hostile.electionTimeout` | in milliseconds | 3000 |
/// | `kvorum.seed` | see [Seeds] | fixed |
@Tag("full")
@EnabledOnOs(OS.LINUX)
class HostileSoakIT {
  private static final int MEMORY_MIB = 512;
  private static final int ATTACKS_PER_ROUND = 3;
  private static final Duration ROUND = Duration.ofSeconds(5);
  private static final Duration LEASE_TTL = Duration.ofSeconds(10);

  /// Keeps the members' logs after a failure.
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  private final long seed = Seeds.current();
  private final Random random = new Random(seed);
  private final List<Attack> attacks = selected("kvorum.hostile.attacks", Attack.values());
  private final List<User> users =
      selected("kvorum.hostile.users", User.ANONYMOUS, User.NO_ROLES, User.PERMITTED);
  private final List<Choice> remainingChoices = new ArrayList<>();
  private final List<List<Choice>> rounds = new ArrayList<>();
  private final List<WellBehavedClient> clients = new ArrayList<>();

  private record Choice(Attack attack, User user, int member) {
    @Override
    public String toString() {
      return attack + " as " + user + " on n" + member;
    }
  }

  @Test
  @Timeout(24 * 3_600) // every step has its own timeout
  void threeSmallMembers_underRandomAttacks_keepServing() throws Exception {
    Duration duration = Duration.ofSeconds(Long.getLong("kvorum.hostile.seconds", 20));
    System.out.printf("hostile soak: -Dkvorum.seed=%d, logs in %s%n", seed, directory);
    // Long runs use the production defaults: the C2 compiler, whose memory counts toward the limit,
    // and the full bcrypt cost.
    Options options =
        duration.toMinutes() < 5 ? Options.of(3, MEMORY_MIB) : new Options(3, MEMORY_MIB, "", 10);
    try (Testbed testbed = Testbed.start(directory, options, Dataset.values())) {
      try {
        soak(testbed, duration);
      } catch (Exception | AssertionError e) {
        throw new AssertionError(
            "failed with -Dkvorum.seed=%d; attacks of the latest rounds, newest first: %s"
                .formatted(seed, rounds.reversed().stream().limit(2).toList()),
            e);
      } finally {
        printSummary(testbed);
        clients.forEach(WellBehavedClient::close);
      }
    }
  }

  private void soak(Testbed testbed, Duration duration) throws Exception {
    List<Long> terms = testbed.terms();
    System.out.printf("the leader is n%d%n", testbed.members().indexOf(testbed.leader()) + 1);
    for (Member member : testbed.members()) {
      clients.add(new WellBehavedClient(testbed, member, LEASE_TTL).start());
    }
    long endNanos = System.nanoTime() + duration.toNanos();
    while (endNanos - System.nanoTime() > 0) {
      rounds.add(
          Stream.generate(this::nextChoice)
              .limit(Math.min(ATTACKS_PER_ROUND, attacks.size()))
              .toList());
      runRound(testbed, rounds.getLast());
      assertThat(testbed.terms()).as("Raft terms").isEqualTo(terms);
      for (Member member : testbed.members()) {
        assertThat(member.peakResidentBytes() >> 20).as("peak RSS in MiB").isLessThan(MEMORY_MIB);
      }
    }
    awaitClients();
  }

  /// Samples without replacement, so that every attack runs as every user before any repeats.
  private Choice nextChoice() {
    if (remainingChoices.isEmpty()) {
      for (Attack attack : attacks) {
        users.forEach(user -> remainingChoices.add(new Choice(attack, user, random.nextInt(3))));
      }
      Collections.shuffle(remainingChoices, random);
    }
    return remainingChoices.removeLast();
  }

  private void runRound(Testbed testbed, List<Choice> round) throws Exception {
    List<Attacker> attackers = new ArrayList<>();
    try {
      for (Choice choice : round) {
        Member target = testbed.members().get(choice.member());
        attackers.add(testbed.attack(target, choice.user(), choice.attack()));
      }
      long endNanos = System.nanoTime() + ROUND.toNanos();
      while (endNanos - System.nanoTime() > 0) {
        awaitClients();
      }
    } finally {
      attackers.forEach(Attacker::close);
      for (int i = 0; i < attackers.size(); i++) {
        System.out.printf(
            "round %d: %s: %d calls ended, %d bytes received%n",
            rounds.size(),
            round.get(i),
            attackers.get(i).finishedCalls(),
            attackers.get(i).responseBytes());
      }
      System.out.printf(
          "round %d: worst latency in ms per member: %s%n",
          rounds.size(),
          clients.stream().map(WellBehavedClient::takeRecentMaxLatencyMillis).toList());
    }
  }

  private void awaitClients() throws Exception {
    for (WellBehavedClient client : clients) {
      client.awaitRounds(1);
    }
  }

  private void printSummary(Testbed testbed) throws IOException {
    Map<Attack, Integer> counts = new EnumMap<>(Attack.class);
    rounds.forEach(round -> round.forEach(c -> counts.merge(c.attack(), 1, Integer::sum)));
    System.out.printf("%d rounds, attacks run: %s%n", rounds.size(), counts);
    for (int i = 0; i < clients.size(); i++) {
      Member member = testbed.members().get(i);
      System.out.printf(
          "n%d: %s, worst latencies in ms: %s%n",
          i + 1,
          member.process().isAlive()
              ? "peak RSS " + (member.peakResidentBytes() >> 20) + " MiB"
              : "exited",
          clients.get(i).maxLatencyMillis());
    }
  }

  @SafeVarargs
  private static <E extends Enum<E>> List<E> selected(String property, E... defaults) {
    String names = System.getProperty(property, "");
    List<E> selected = new ArrayList<>();
    if (names.isEmpty()) {
      for (E each : defaults) {
        selected.add(each);
      }
    } else {
      for (String name : names.split(",", -1)) {
        selected.add(Enum.valueOf(defaults[0].getDeclaringClass(), name));
      }
    }
    return selected;
  }
}
