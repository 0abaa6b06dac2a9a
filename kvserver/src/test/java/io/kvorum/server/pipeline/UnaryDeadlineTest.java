package io.kvorum.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.pipeline.admission.CallAccount;
import io.kvorum.server.transport.net.CallStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class UnaryDeadlineTest {
  private final List<String> events = new ArrayList<>();
  private Runnable tick = () -> {};
  private final CallAccount account = CallAccount.current();
  private boolean hasResponded;
  private final UnaryDeadline deadline =
      new UnaryDeadline(new FakeStream(), () -> hasResponded, () -> events.add("timed out"));

  @Test
  void requestNeverCompleted_fourTicksPass_timesOut() {
    advanceTicks(3);
    assertThat(events).isEmpty();
    advanceTicks(1);

    assertThat(events).containsExactly("timed out");
  }

  @Test
  void serverStillProcessing_manyTicksPass_doesNotTimeOut() {
    deadline.onRequestReceived();

    advanceTicks(100);

    assertThat(events).isEmpty();
  }

  @Test
  void responseNotRead_fourTicksPass_isReset() {
    deadline.onRequestReceived();
    hasResponded = true;

    advanceTicks(3);
    assertThat(events).isEmpty();
    advanceTicks(5);

    assertThat(events).containsExactly("reset");
  }

  @Test
  void largeResponseBeingRead_manyTicksPass_isGovernedByReadBudget() {
    deadline.onRequestReceived();
    hasResponded = true;
    account.connection().addReservedBytes(200 << 20);

    advanceTicks(10);

    assertThat(events).isEmpty();
  }

  private void advanceTicks(int ticks) {
    for (int i = 0; i < ticks; i++) {
      tick.run();
    }
  }

  private final class FakeStream implements CallStream {
    @Override
    public void defer(Runnable task) {
      task.run();
    }

    @Override
    public CallAccount account() {
      return account;
    }

    @Override
    public void write(byte[] bytes, Runnable taken, Runnable gone) {
      taken.run();
    }

    @Override
    public void reset() {
      events.add("reset");
    }

    @Override
    public Future<?> schedule(Duration delay, Runnable action) {
      return new FutureTask<>(action, true);
    }

    @Override
    public void onTick(Runnable action) {
      tick = action;
    }
  }
}
