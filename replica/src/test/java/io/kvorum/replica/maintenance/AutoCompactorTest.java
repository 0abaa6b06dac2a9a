package io.kvorum.replica.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.replica.apply.ApplyFixture;
import io.kvorum.replica.proto.command.LogCommand;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests auto-compaction (spec/operations.md §5.8) with a manual clock.
class AutoCompactorTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  @TempDir Path directory;
  private ApplyFixture bench;
  private boolean isLeader = true;

  @BeforeEach
  void open() {
    bench = new ApplyFixture(directory);
  }

  @AfterEach
  void close() {
    bench.close();
  }

  @Test
  void periodic_periodPassed_compactsAtTheOldestSampleThenEveryInterval() {
    AutoCompactor compactions =
        scheduled(new CompactionPolicy.Periodic(Duration.ofMinutes(10), now()));

    assertThat(compactedDuring(compactions, 9)).isEmpty();
    assertThat(compactedDuring(compactions, 2)).containsExactly(1L);
    assertThat(compactedDuring(compactions, 9)).isEmpty();
    assertThat(compactedDuring(compactions, 3)).containsExactly(11L);
  }

  @Test
  void periodic_revisionUnchanged_doesNotCompact() {
    bench.put("a", "1");
    AutoCompactor compactions =
        scheduled(new CompactionPolicy.Periodic(Duration.ofMinutes(10), now()));

    List<Long> compacted = new ArrayList<>();
    for (int minute = 0; minute < 60; minute++) {
      tick(compactions, MINUTE);
      compacted.add(bench.store.compactedRevision());
    }

    assertThat(compacted.stream().distinct()).containsExactly(-1L, 2L);
  }

  @Test
  void revision_everyFiveMinutes_retainsLatestRevisions() {
    AutoCompactor compactions = scheduled(new CompactionPolicy.ByRevision(3, now()));

    assertThat(compactedDuring(compactions, 4)).isEmpty();
    assertThat(compactedDuring(compactions, 2)).containsExactly(3L);
    assertThat(compactedDuring(compactions, 5)).containsExactly(8L);
  }

  @Test
  void follower_neverProposes_andActsOnceItLeads() {
    isLeader = false;
    AutoCompactor compactions =
        scheduled(new CompactionPolicy.Periodic(Duration.ofMinutes(10), now()));

    assertThat(compactedDuring(compactions, 30)).isEmpty();
    isLeader = true;

    assertThat(compactedDuring(compactions, 1)).isNotEmpty();
  }

  @Test
  void alreadyCompacted_countsAsSuccess() {
    AutoCompactor compactions = scheduled(new CompactionPolicy.ByRevision(3, now()));
    for (int i = 0; i < 9; i++) {
      bench.put("a", "1");
    }
    bench.applied(
        LogCommand.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(8)));

    tick(compactions, Duration.ofMinutes(5));
    tick(compactions, MINUTE);
    int logged = bench.log.size();
    tick(compactions, Duration.ofMinutes(5));

    assertThat(bench.log).hasSize(logged);
  }

  private AutoCompactor scheduled(CompactionPolicy schedule) {
    AutoCompactor compactions =
        new AutoCompactor(
            schedule, bench.store::currentRevision, () -> isLeader, bench.proposalTracker);
    compactions.tick(now());
    return compactions;
  }

  /// Puts one key per minute and returns the revisions at which the history was compacted.
  private List<Long> compactedDuring(AutoCompactor compactions, int minutes) {
    List<Long> revisions = new ArrayList<>();
    for (int minute = 0; minute < minutes; minute++) {
      bench.put("a", "1");
      long before = bench.store.compactedRevision();
      tick(compactions, MINUTE);
      if (bench.store.compactedRevision() != before) {
        revisions.add(bench.store.compactedRevision());
      }
    }
    return revisions;
  }

  private void tick(AutoCompactor compactions, Duration by) {
    compactions.tick(bench.clock.advance(by));
    bench.applyAll();
  }

  private long now() {
    return bench.clock.getAsLong();
  }
}
