package io.kvorum.e2e.hostile;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.hostile.Testbed.Member;
import io.kvorum.e2e.hostile.Testbed.Options;
import io.kvorum.e2e.hostile.Testbed.User;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// One user's bulk requests do not hold up another user's keep-alives, small reads or bulk reads.
@Tag("full")
class FairnessIT {
  @TempDir private Path directory;
  private Testbed testbed;
  private Member member;

  @BeforeEach
  void start() throws IOException {
    testbed = Testbed.start(directory, Options.of(1, 1_024), Dataset.MANY_KEYS);
    member = testbed.leader();
  }

  @AfterEach
  void stop() {
    testbed.close();
  }

  @Test
  void sortedRangesInFlight_forLongerThanTheTtl_anotherUsersLeaseSurvives() throws Exception {
    Duration ttl = Duration.ofSeconds(10);
    try (WellBehavedClient client = new WellBehavedClient(testbed, member, ttl);
        Attacker _ = testbed.attack(member, User.PERMITTED, Attack.SORTED_RANGES)) {
      long endNanos = System.nanoTime() + ttl.plusSeconds(2).toNanos();

      while (endNanos - System.nanoTime() > 0) {
        client.keepAlive();
        Thread.sleep(WellBehavedClient.PAUSE);
      }

      client.keepAlive();
      client.list();
    }
  }

  @Test
  void fiveUnreadResponses_anotherUserReadsALargeRange_itCompletes() throws Exception {
    try (Attacker attacker = testbed.attack(member, User.PERMITTED, Attack.UNREAD_RANGES);
        Session session = testbed.connect(member, User.WELL_BEHAVED)) {
      attacker.awaitDelivered();

      // The first range can overtake the attacker's, but the second cannot.
      for (int i = 0; i < 2; i++) {
        assertThat(session.kv().range(Dataset.allKeys().build()).getKvsCount())
            .isEqualTo(Dataset.KEY_COUNT);
      }
    }
  }

  /// A client blocked by each Txn would complete at most one round per Txn.
  @ParameterizedTest
  @EnumSource(names = {"READ_ONLY_COMPARES", "WRITING_COMPARES"})
  void backToBackLongTxns_keepAlivesAndSmallReads_areNotBlocked(Attack attack) throws Exception {
    try (WellBehavedClient client = new WellBehavedClient(testbed, member, Duration.ofMinutes(5))) {
      client.keepAlive(); // loads the classes of both calls
      client.list();
      try (Attacker attacker = testbed.attack(member, User.PERMITTED, attack)) {
        attacker.awaitDelivered();

        int rounds = 0;
        for (; attacker.finishedCalls() < 16; rounds++) {
          client.keepAlive();
          client.list();
        }

        assertThat(rounds).isGreaterThan(24);
      }
    }
  }
}
