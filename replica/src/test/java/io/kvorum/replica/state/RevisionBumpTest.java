package io.kvorum.replica.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class RevisionBumpTest {
  private static final long NOW_MILLIS = Instant.parse("2027-03-01T12:00:00Z").toEpochMilli();
  private static final long LUA_LIMIT = 100_000_000_000_000L;

  /// Each recovery starts from any earlier state, at least a second after the last write.
  @Test
  void anyRecoveries_underAnySustainableLoad_issueNoRevisionTwice() {
    long seed = Long.getLong("kvorum.seed", 1);
    SplittableRandom random = new SplittableRandom(seed);
    for (int run = 0; run < 200; run++) {
      long millis = NOW_MILLIS;
      long revision = random.nextLong(1, 5_000_000_000L);
      List<Long> backups = new ArrayList<>();
      for (int recovery = 0; recovery < 20; recovery++) {
        long seconds = 1L << random.nextInt(24);
        long writes = seconds * random.nextInt(100_000);
        backups.add(revision + random.nextLong(writes + 1));
        revision += writes;
        millis += (seconds + 1) * 1_000;

        long restored = backups.get(random.nextInt(backups.size()));
        long next = RevisionBump.target(restored + RevisionBump.DEFAULT, millis);

        assertThat(next).as("seed %d", seed).isGreaterThan(revision).isLessThan(LUA_LIMIT);
        revision = next;
      }
    }
  }

  @Test
  void clockIsUnset_recovers_addsABillion() {
    assertThat(RevisionBump.target(71, 0)).isEqualTo(1_000_000_071);
  }

  @Test
  void clockIsFarAhead_recovers_staysWithinFourteenDigits() {
    assertThat(RevisionBump.target(71, Long.MAX_VALUE)).isBetween(LUA_LIMIT / 2, LUA_LIMIT - 1);
  }
}
