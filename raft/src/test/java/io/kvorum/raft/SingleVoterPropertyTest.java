package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Ready.ReadIndexResult.Confirmed;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Runs a single voter with random inputs, disk delays and crashes that lose unsynced data. An
/// entry passed to the applier may have been acknowledged to a client, so it must never change.
class SingleVoterPropertyTest {
  private static final MemberId SELF = new MemberId(7);
  private static final int SEEDS = 400;
  private static final int STEPS = 400;

  @Test
  void acknowledgedEntries_surviveEveryCrash() {
    int crashes = 0;
    int drops = 0;
    for (long seed = 1; seed <= SEEDS; seed++) {
      Run run = new Run(seed);
      for (int i = 0; i < STEPS; i++) {
        run.step();
      }
      run.settle();
      crashes += run.member.incarnation() - 1;
      drops += run.member.base().index() > 1 ? 1 : 0;
    }

    assertThat(crashes).as("crashes").isGreaterThan(SEEDS);
    assertThat(drops).as("runs that dropped a prefix").isGreaterThan(SEEDS / 10);
  }

  /// raft-I23: the same seed gives the same effects.
  @Test
  void sameSeed_runTwice_producesSameTrace() {
    for (long seed = 1; seed <= 20; seed++) {
      List<List<Persist>> first = trace(seed);

      assertThat(trace(seed)).as("seed %d", seed).isEqualTo(first);
    }
  }

  private static List<List<Persist>> trace(long seed) {
    Run run = new Run(seed);
    List<List<Persist>> trace = new ArrayList<>();
    for (int i = 0; i < STEPS; i++) {
      run.step();
      trace.add(run.member.unsynced());
    }
    return trace;
  }

  private static final class Run {
    private final long seed;
    private final SplittableRandom random;
    private final SimulatedMember member;
    private final NavigableMap<Long, Entry> acknowledged = new TreeMap<>();
    private final Map<Long, Long> minReadIndexes = new TreeMap<>();
    private long nextToApply = 2;
    private long highestTerm = 1;
    private long tokens;

    Run(long seed) {
      this.seed = seed;
      this.random = new SplittableRandom(seed);
      RaftOptions options =
          RaftOptions.defaults()
              .withLimits(
                  new RaftOptions.Limits(
                      random.nextInt(20, 200),
                      random.nextInt(5, 100),
                      random.nextInt(1, 10),
                      random.nextInt(1, 5),
                      random.nextInt(1, 40)))
              .withRetention(
                  new RaftOptions.Retention(random.nextInt(0, 8), random.nextInt(0, 60)));
      member = new SimulatedMember(SELF, options, Configuration.ofVoters(List.of(SELF)));
    }

    void step() {
      switch (random.nextInt(16)) {
        case 0, 1, 2, 3, 4 -> propose();
        case 5, 6 -> read();
        case 7, 8, 9 -> member.sync(random.nextInt(1, 4));
        case 10, 11 -> member.apply(random.nextInt(1, 6));
        case 12 -> member.flushAndCompact();
        case 13, 14 -> member.step(new Input.Tick());
        default -> maybeCrash();
      }
      check();
    }

    /// Runs to quiescence without crashes or disk delays.
    void settle() {
      for (int i = 0; i < 100; i++) {
        member.syncAll();
        member.applyAll();
        check();
      }
      assertThat(member.isLeader()).as("seed %d", seed).isTrue();
      assertThat(member.core().appliedIndex())
          .as("seed %d", seed)
          .isEqualTo(member.core().lastIndex());
    }

    private void propose() {
      List<Input> inputs = new ArrayList<>();
      for (int i = random.nextInt(1, 6); i > 0; i--) {
        String text = "x".repeat(random.nextInt(12));
        inputs.add(new Input.Propose(++tokens, ByteString.copyFromUtf8(text)));
      }
      member.stepBatch(inputs);
    }

    private void read() {
      long token = ++tokens;
      minReadIndexes.put(token, acknowledged.isEmpty() ? 1 : acknowledged.lastKey());
      member.step(new Input.ReadIndex(token));
    }

    private void maybeCrash() {
      if (random.nextInt(3) == 0) {
        check();
        member.crash();
        nextToApply = member.flushed().index() + 1;
      }
    }

    private void check() {
      for (Entry entry : member.committed) {
        assertThat(entry.index()).as("gapless, seed %d", seed).isEqualTo(nextToApply);
        nextToApply++;
        assertThat(member.isDurable(entry)).as("durable %s, seed %d", entry, seed).isTrue();
        Entry previous = acknowledged.putIfAbsent(entry.index(), entry);
        assertThat(previous == null || previous.equals(entry))
            .as("entry %s was acknowledged as %s, seed %d", entry, previous, seed)
            .isTrue();
      }
      member.committed.clear();
      for (Ready.ReadIndexResult result : member.reads) {
        if (result instanceof Confirmed(var token, var index)) {
          assertThat(index)
              .as("read %d, seed %d", token, seed)
              .isGreaterThanOrEqualTo(minReadIndexes.getOrDefault(token, Long.MAX_VALUE));
        }
      }
      member.reads.clear();
      assertThat(member.role().term()).as("term, seed %d", seed).isGreaterThanOrEqualTo(1);
      highestTerm = Math.max(highestTerm, member.durableState().termAndVote().term());
      assertThat(member.durableState().termAndVote().term())
          .as("durable term, seed %d", seed)
          .isEqualTo(highestTerm);
    }
  }
}
