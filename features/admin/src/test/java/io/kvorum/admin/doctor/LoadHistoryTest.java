package io.kvorum.admin.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kvorum.proto.admin.LoadSample;
import io.kvorum.proto.health.MemberHealth;
import io.kvorum.proto.health.MemberRef;
import io.kvorum.replica.proto.peer.HealthReport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LoadHistoryTest {
  private final LoadHistory history = new LoadHistory();

  @Test
  void twoMembers_intervalElapses_sumsTheirIncreases() {
    recordAt(10, report(1, 100), report(2, 700));

    recordAt(12, report(1, 110), report(2, 705));
    recordAt(15, report(1, 130), report(2, 720));

    assertThat(history.after(0))
        .extracting(LoadSample::getRequests, LoadSample::getWindowMillis)
        .containsExactly(tuple(50L, 5000L));
  }

  @Test
  void readsOnTwoMembers_sampled_percentilesCoverOnlyTheInterval() {
    recordAt(10, report(1, 0).putAllReadLatencies(Map.of(100L, 7L, 400L, 900L)), report(2, 0));

    recordAt(
        15,
        report(1, 0).putAllReadLatencies(Map.of(100L, 107L, 400L, 900L)),
        report(2, 0).putAllReadLatencies(Map.of(100L, 0L, 200L, 0L, 400L, 25L)));

    LoadSample sample = history.after(0).getFirst();
    assertThat(sample.getReads().getP50Micros()).isEqualTo(63);
    assertThat(sample.getReads().getP99Micros()).isEqualTo(390);
    assertThat(sample.hasWrites()).isFalse();
  }

  @Test
  void membersRestartOrReturn_sampled_theirCountersAreLeftOut() {
    recordAt(10, report(1, 100), report(2, 700));

    recordAt(15, report(1, 135), report(2, 3), report(3, 9000));

    assertThat(history.after(0)).extracting(LoadSample::getRequests).containsExactly(35L);
  }

  @Test
  void twoHoursOfSamples_listed_keepsTheLastHour() {
    for (int seconds = 0; seconds <= 7200; seconds += 5) {
      recordAt(seconds, report(1, 0));
    }

    assertThat(history.after(0)).hasSize(LoadHistory.MAX_SAMPLES);
    assertThat(history.after(7_190_000))
        .extracting(LoadSample::getTimeMillis)
        .containsExactly(7_195_000L, 7_200_000L);
  }

  @Test
  void clockSetBack_sampled_dropsTheLaterSamples() {
    Stream.of(10, 15, 20).forEach(seconds -> recordAt(seconds, report(1, 0)));

    history.record(List.of(report(1, 0).build()), Duration.ofSeconds(25).toNanos(), 17_000);

    assertThat(history.after(0))
        .extracting(LoadSample::getTimeMillis)
        .containsExactly(15_000L, 17_000L);
  }

  private void recordAt(long seconds, HealthReport.Builder... reports) {
    Duration now = Duration.ofSeconds(seconds);
    history.record(
        Stream.of(reports).map(HealthReport.Builder::build).toList(),
        now.toNanos(),
        now.toMillis());
  }

  private static HealthReport.Builder report(long member, long requests) {
    return HealthReport.newBuilder()
        .setHealth(
            MemberHealth.newBuilder()
                .setMember(MemberRef.newBuilder().setId(member))
                .setRequests(requests));
  }
}
