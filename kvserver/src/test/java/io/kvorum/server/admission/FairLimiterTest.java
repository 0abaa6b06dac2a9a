package io.kvorum.server.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.kvorum.replica.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FairLimiterTest {
  private final ManualClock clock = new ManualClock();
  private final FairLimiter limiter = new FairLimiter(100, Duration.ofSeconds(7), clock);
  private final MemoryLedger budget = new MemoryLedger(1 << 20, 0, 10);
  private final CallAccount heavy = budget.open("10.0.0.1", () -> {}).openCall();
  private final CallAccount light = budget.open("10.0.0.2", () -> {}).openCall();
  private final List<String> events = new ArrayList<>();

  @Test
  void operationLargerThanTheCapacity_nothingInFlight_startsAndBlocksOthers() {
    submit(heavy, "huge", 500);

    submit(heavy, "next", 1);

    assertThat(events).containsExactly("huge started");
  }

  @Test
  void oneClientHasBacklog_capacityReleased_otherClientRunsFirst() {
    for (String name : List.of("a", "b", "c", "d")) {
      submit(heavy, name, 100);
    }
    submit(light, "other", 100);

    limiter.release(100);
    limiter.release(100);

    assertThat(events).containsExactly("a started", "b started", "other started");
  }

  @Test
  void queuedOperations_timeOut_areRejectedWithoutTakingCapacity() {
    submit(heavy, "running", 100);
    submit(heavy, "late", 100);
    clock.advance(Duration.ofSeconds(7));
    submit(heavy, "fresh", 100);

    limiter.release(100);

    assertThat(events).containsExactly("running started", "late rejected", "fresh started");
  }

  @Test
  void stallThatOutlastsTheTimeout_rejectsWhileTheClientStillWaits() {
    submit(heavy, "running", 100);
    submit(heavy, "late", 100);
    clock.advance(Duration.ofSeconds(7));
    submit(heavy, "fresh", 100);

    limiter.tick();

    assertThat(events).containsExactly("running started", "late rejected");
  }

  @Test
  void stallThatLeavesATenthOfTheTimeout_rejectsNothing() {
    submit(heavy, "running", 100);
    submitWithTimeout(Duration.ofSeconds(100), () -> submit(heavy, "patient", 100));
    submitWithTimeout(Duration.ofSeconds(90), () -> submit(heavy, "impatient", 100));
    clock.advance(Duration.ofSeconds(85));

    limiter.release(100);

    assertThat(events).containsExactly("running started", "impatient rejected", "patient started");
  }

  @Test
  void twiceTheCapacity_onceACallIsLate_newestGoFirstUntilTheBacklogIsGone() {
    submit(heavy, "running", 100);
    List.of("late", "a", "b", "c")
        .forEach(name -> {
          submit(heavy, name, 100);
          clock.advance(Duration.ofMillis(1_750));
        });

    for (int i = 0; i < 3; i++) {
      limiter.release(100);
    }
    submit(heavy, "d", 100);
    submit(heavy, "e", 100);
    limiter.release(100);

    assertThat(events.subList(1, events.size()))
        .containsExactly("late rejected", "c started", "b started", "a started", "d started");
  }

  @Test
  void throttle_delaysAnOperation_isRecorded() {
    FairLimiter throttled = new FairLimiter(100, Duration.ofSeconds(7), clock, () -> 10);

    throttled.submit(heavy, 10, operation("first"));
    throttled.submit(heavy, 10, operation("second"));
    assertThat(budget.refusals().count(Refusals.Reason.THROTTLED)).isOne();
    throttled.tick();

    assertThat(events).containsExactly("first started", "second started");
  }

  private static void submitWithTimeout(Duration timeout, Runnable submission) {
    try (ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        var call =
            Context.current().withDeadlineAfter(timeout.toSeconds(), TimeUnit.SECONDS, timer)) {
      call.run(submission);
    }
  }

  @Test
  void queuedOperation_callCanceled_staysChargedUntilRejected() {
    submit(heavy, "running", 100);
    light.charge(3_000);
    submit(light, "cancelled", 100);

    light.finish();
    assertThat(budget.usedBytes()).isEqualTo(3_000);
    limiter.release(100);

    assertThat(events).containsExactly("running started", "cancelled rejected");
    assertThat(budget.usedBytes()).isZero();
  }

  private void submit(CallAccount call, String name, long cost) {
    limiter.submit(call, cost, operation(name));
  }

  private FairLimiter.Operation operation(String name) {
    return new FairLimiter.Operation() {
      @Override
      public void start() {
        events.add(name + " started");
      }

      @Override
      public void reject() {
        events.add(name + " rejected");
      }
    };
  }
}
