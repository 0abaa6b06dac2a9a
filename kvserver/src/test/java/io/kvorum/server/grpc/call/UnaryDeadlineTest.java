package io.kvorum.server.grpc.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.transport.CallStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class UnaryDeadlineTest {
  private final List<String> events = new ArrayList<>();
  private final Queue<FutureTask<?>> timers = new ArrayDeque<>();
  private final CallAccount account = CallAccount.current();
  private boolean hasResponded;
  private final UnaryDeadline deadline =
      new UnaryDeadline(new FakeStream(), () -> hasResponded, () -> events.add("timed out"));

  @Test
  void requestNeverCompleted_onePeriodPasses_timesOut() {
    pass(1);

    assertThat(events).containsExactly("timed out");
  }

  @Test
  void serverStillWorking_manyPeriodsPass_isLeftAlone() {
    deadline.requestArrived();

    pass(100);

    assertThat(events).isEmpty();
  }

  @Test
  void responseNotRead_twoPeriodsPass_isReset() {
    deadline.requestArrived();
    hasResponded = true;

    pass(1);
    assertThat(events).isEmpty();
    pass(5);

    assertThat(events).containsExactly("reset");
  }

  @Test
  void largeResponseBeingRead_manyPeriodsPass_isLeftToTheReadBudget() {
    deadline.requestArrived();
    hasResponded = true;
    account.connection().prepay(200 << 20);

    pass(10);

    assertThat(events).isEmpty();
  }

  private void pass(int periods) {
    for (int i = 0; i < periods && !timers.isEmpty(); i++) {
      timers.remove().run();
    }
  }

  private final class FakeStream implements CallStream {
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
    public Future<?> after(Duration delay, Runnable action) {
      FutureTask<Boolean> timer = new FutureTask<>(action, true);
      timers.add(timer);
      return timer;
    }
  }
}
