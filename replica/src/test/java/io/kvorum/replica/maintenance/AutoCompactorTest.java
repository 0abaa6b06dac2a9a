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
  private ApplyFixture fixture;
  private boolean isLeader = true;

  @BeforeEach
  void open() {
    fixture = new ApplyFixture(directory);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void periodic_periodPassed_compactsAtTheOldestSampleThenEveryInterval() {
    AutoCompactor compactor =
        newCompactor(new CompactionPolicy.Periodic(Duration.ofMinutes(10), now()));

    assertThat(compactedDuring(compactor, 9)).isEmpty();
    assertThat(compactedDuring(compactor, 2)).containsExactly(1L);
    assertThat(compactedDuring(compactor, 9)).isEmpty();
    assertThat(compactedDuring(compactor, 3)).containsExactly(11L);
  }

  @Test
  void periodic_revisionUnchanged_doesNotCompact() {
    fixture.put("a", "1");
    AutoCompactor compactor =
        newCompactor(new CompactionPolicy.Periodic(Duration.ofMinutes(10), now()));

    List<Long> compacted = new ArrayList<>();
    for (int minute = 0; minute < 60; minute++) {
      tick(compactor, MINUTE);
      compacted.add(fixture.store.compactedRevision());
    }

    assertThat(compacted.stream().distinct()).containsExactly(-1L, 2L);
  }

  @Test
  void revision_everyFiveMinutes_retainsLatestRevisions() {
    AutoCompactor compactor = newCompactor(new CompactionPolicy.RevisionBased(3, now()));

    assertThat(compactedDuring(compactor, 4)).isEmpty();
    assertThat(compactedDuring(compactor, 2)).containsExactly(3L);
    assertThat(compactedDuring(compactor, 5)).containsExactly(8L);
  }

  @Test
  void follower_neverProposes_andActsOnceItLeads() {
    isLeader = false;
    AutoCompactor compactor =
        newCompactor(new CompactionPolicy.Periodic(Duration.ofMinutes(10), now()));

    assertThat(compactedDuring(compactor, 30)).isEmpty();
    isLeader = true;

    assertThat(compactedDuring(compactor, 1)).isNotEmpty();
  }

  @Test
  void alreadyCompacted_countsAsSuccess() {
    AutoCompactor compactor = newCompactor(new CompactionPolicy.RevisionBased(3, now()));
    for (int i = 0; i < 9; i++) {
      fixture.put("a", "1");
    }
    fixture.executeSuccessfully(
        LogCommand.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(8)));

    tick(compactor, Duration.ofMinutes(5));
    tick(compactor, MINUTE);
    int logged = fixture.log.size();
    tick(compactor, Duration.ofMinutes(5));

    assertThat(fixture.log).hasSize(logged);
  }

  private AutoCompactor newCompactor(CompactionPolicy policy) {
    AutoCompactor compactor =
        new AutoCompactor(
            policy, fixture.store::currentRevision, () -> isLeader, fixture.proposalTracker);
    compactor.tick(now());
    return compactor;
  }

  /// Puts one key per minute and returns the revisions at which the history was compacted.
  private List<Long> compactedDuring(AutoCompactor compactor, int minutes) {
    List<Long> revisions = new ArrayList<>();
    for (int minute = 0; minute < minutes; minute++) {
      fixture.put("a", "1");
      long before = fixture.store.compactedRevision();
      tick(compactor, MINUTE);
      if (fixture.store.compactedRevision() != before) {
        revisions.add(fixture.store.compactedRevision());
      }
    }
    return revisions;
  }

  private void tick(AutoCompactor compactor, Duration by) {
    compactor.tick(fixture.clock.advance(by));
    fixture.applyAll();
  }

  private long now() {
    return fixture.clock.getAsLong();
  }
}
