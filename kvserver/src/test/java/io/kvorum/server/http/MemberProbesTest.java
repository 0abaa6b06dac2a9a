package io.kvorum.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.data.DiskMonitor;
import io.kvorum.replica.proposal.ApplyBacklog;
import io.kvorum.replica.read.AppliedIndex;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadLimits;
import io.kvorum.replica.state.Alarms;
import io.kvorum.server.pipeline.FixedServingState;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemberProbesTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(7);

  private final ManualClock clock = new ManualClock();
  private final LinearizableReads reads =
      new LinearizableReads(
          _ -> true,
          new AppliedIndex(0),
          new ApplyBacklog(),
          ReadLimits.of(TIMEOUT),
          clock,
          1L << 32);
  private final List<Optional<String>> outcomes = new ArrayList<>();
  private Duration diskLatency = Duration.ZERO;
  private final DiskMonitor disk =
      new DiskMonitor(
          new DiskMonitor.RaftHooks(() -> diskLatency, () -> {}, () -> {}),
          OptionalLong::empty,
          Duration.ofSeconds(1));

  @Test
  void stalledDisk_linearizableRead_failsWithoutWaiting(@TempDir Path directory) {
    try (MvccStore store = MvccStore.open(directory, StoreOptions.defaults())) {
      MemberProbes probes =
          new MemberProbes(
              store,
              new FixedServingState(false, false),
              () -> Alarms.NONE,
              reads,
              disk,
              Optional::empty);
      diskLatency = Duration.ofSeconds(3);

      probes.checkLinearizableRead(outcomes::add);

      assertThat(outcomes)
          .containsExactly(Optional.of("disk is stalled: a write has been pending for 3000 ms"));
    }
  }

  @Test
  void unconfirmedRead_timesOut_withEtcdError(@TempDir Path directory) {
    try (MvccStore store = MvccStore.open(directory, StoreOptions.defaults())) {
      MemberProbes probes =
          new MemberProbes(
              store,
              new FixedServingState(false, false),
              () -> Alarms.NONE,
              reads,
              disk,
              Optional::empty);
      probes.checkLinearizableRead(outcomes::add);

      clock.advance(TIMEOUT);
      reads.tick(clock.getAsLong());

      assertThat(outcomes).containsExactly(Optional.of("etcdserver: request timed out"));
    }
  }
}
