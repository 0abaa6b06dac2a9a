package io.kvorum.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.server.health.HealthRecorder.Leadership;
import io.kvorum.server.health.SyncLatencyWindow.Summary;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class HealthRecorderTest {
  private static final Optional<MemberId> LEADER = Optional.of(new MemberId(17));

  private final AtomicLong clock = new AtomicLong();
  private final HealthRecorder recorder =
      new HealthRecorder(new AutomaticActions(clock::get), clock::get);

  @Test
  void leaderLost_electionsFail_countsOneChangeAndTheWholeWait() {
    recorder.recordLeader(1, Optional.empty());
    recorder.recordLeader(2, LEADER);
    recorder.recordLeader(2, LEADER);
    recorder.recordLeader(3, Optional.empty());

    clock.addAndGet(Duration.ofSeconds(4).toNanos());
    recorder.recordLeader(4, Optional.empty());

    assertThat(recorder.leaderships()).map(Leadership::term).containsExactly(3L, 2L);
    assertThat(recorder.leaderlessMillis()).isEqualTo(4000);
  }

  @Test
  void manyTerms_recorded_keepsOnlyTheLatest() {
    LongStream.rangeClosed(1, 100).forEach(term -> recorder.recordLeader(term, LEADER));

    assertThat(recorder.leaderships()).hasSize(HealthRecorder.MAX_LEADER_CHANGES);
    assertThat(recorder.leaderships().getFirst().term()).isEqualTo(100);
    assertThat(recorder.leaderlessMillis()).isZero();
  }

  @Test
  void oneSlowSync_summarized_doesNotMoveTheMedian() {
    LongStream.of(30, 9000, 20).forEach(recorder::recordSync);

    assertThat(recorder.syncLatency()).isEqualTo(new Summary(3, 30));
  }

  @Test
  void slowSyncs_displacedByFastOnes_areForgotten() {
    LongStream.range(0, 100).forEach(_ -> recorder.recordSync(9000));

    LongStream.range(0, SyncLatencyWindow.MAX_SAMPLES).forEach(_ -> recorder.recordSync(20));

    assertThat(recorder.syncLatency()).isEqualTo(new Summary(SyncLatencyWindow.MAX_SAMPLES, 20));
  }

  @Test
  void idleMember_summarized_reportsItsLastSyncButNoSamples() {
    LongStream.of(9000, 9000, 20).forEach(recorder::recordSync);

    clock.addAndGet(SyncLatencyWindow.MAX_AGE.toNanos() + 1);

    assertThat(recorder.syncLatency()).isEqualTo(new Summary(0, 20));
  }
}
