package io.kvorum.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.MemoryLedger;
import io.kvorum.server.response.Piece;
import io.kvorum.server.transport.net.CallStream;
import io.kvorum.server.transport.net.CallStream.Wait;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StallDetectorTest {
  private final CallAccount account =
      new MemoryLedger(1 << 20, 0, 1).open("10.0.0.7", () -> {}).openCall();
  private Wait wait = Wait.NOTHING;
  private long position;
  private boolean lacksRequest;
  private boolean isEnded;
  private final StallDetector detector =
      new StallDetector(new FakeStream(), () -> lacksRequest, () -> isEnded = true);

  @ParameterizedTest
  @CsvSource({
    "NOTHING, true, false, true",
    "REST_OF_REQUEST, false, false, true",
    "READER, false, true, true",
    "READER, false, false, false",
    "MEMORY, true, false, false",
    "NOTHING, false, true, false"
  })
  void noProgress_isEndedAfterAMinuteOnlyIfItHoldsSomethingForTheClient(
      Wait waitingFor, boolean withoutRequest, boolean isPinning, boolean expected) {
    wait = waitingFor;
    lacksRequest = withoutRequest;
    if (isPinning) {
      account.pin();
    }

    pass(Duration.ofSeconds(60));
    assertThat(isEnded).as("the stall can have begun just before the first tick").isFalse();
    pass(Duration.ofSeconds(10));

    assertThat(isEnded).isEqualTo(expected);
  }

  @Test
  void oneBytePerMinute_forADay_isNeverEnded() {
    wait = Wait.READER;
    account.pin();

    for (int minute = 0; minute < 24 * 60; minute++) {
      position++;
      pass(Duration.ofMinutes(1));
    }

    assertThat(isEnded).isFalse();
  }

  @Test
  void timeSpentWaitingForMemory_doesNotCount() {
    wait = Wait.REST_OF_REQUEST;
    pass(Duration.ofSeconds(50));
    wait = Wait.MEMORY;
    pass(Duration.ofMinutes(5));

    wait = Wait.REST_OF_REQUEST;
    pass(Duration.ofSeconds(50));

    assertThat(isEnded).isFalse();
  }

  private void pass(Duration time) {
    for (long i = 0; i < time.dividedBy(CallStream.TICK_INTERVAL); i++) {
      detector.tick();
    }
  }

  private final class FakeStream extends CallStream {
    @Override
    public CallAccount account() {
      return account;
    }

    @Override
    public Wait waitingFor() {
      return wait;
    }

    @Override
    public long position() {
      return position;
    }

    @Override
    public void releaseRequest() {}

    @Override
    public void onTick(Runnable action) {}

    @Override
    public Executor loop() {
      return Runnable::run;
    }

    @Override
    protected void write(Piece.Part part, IntConsumer onDone) {}

    @Override
    protected void abort(Status status) {}

    @Override
    public void defer(Runnable task) {}

    @Override
    public Future<?> schedule(Duration delay, Runnable action) {
      throw new UnsupportedOperationException();
    }
  }
}
