package io.kvorum.server.service.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.lease.LeaseId;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.ManualLoop;
import io.kvorum.replica.RecordingLeaseCallback;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class FairLessorTest {
  private final ManualClock clock = new ManualClock();
  private final ManualLoop loop = new ManualLoop();
  private final ScriptedLessor leader = new ScriptedLessor();
  private final FairLessor lessor = new FairLessor(leader, Duration.ofSeconds(7), clock);

  @Test
  void allSlotsHeldByStuckKeepAlives_afterShortDelay_nextIsSent() {
    for (int i = 0; i < 1_024; i++) {
      lessor.keepAlive(new LeaseId(13), loop, new RecordingLeaseCallback<>());
    }
    lessor.keepAlive(new LeaseId(7), loop, new RecordingLeaseCallback<>());
    loop.runAll();
    assertThat(leader.waitingCount()).isEqualTo(1_024);

    clock.advance(Duration.ofMillis(200));
    lessor.tick(clock.getAsLong());
    loop.runAll();

    assertThat(leader.waitingCount()).isEqualTo(1_025);
  }
}
