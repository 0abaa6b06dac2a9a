package io.kvorum.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.server.pipeline.admission.CallAccount;
import io.kvorum.server.pipeline.admission.ClientBudget;
import io.kvorum.server.transport.net.CallStream;
import io.kvorum.server.transport.net.CallStream.Wait;
import java.time.Duration;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StallDetectorTest {
  private final CallAccount account =
      new ClientBudget(1 << 20, 1).open("10.0.0.7", () -> {}).openCall();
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

  private final class FakeStream implements CallStream {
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
    public void write(ByteString bytes, Runnable onWritten, Runnable onClosed) {}

    @Override
    public void abort(Status status) {}

    @Override
    public void defer(Runnable task) {}

    @Override
    public Future<?> schedule(Duration delay, Runnable action) {
      throw new UnsupportedOperationException();
    }
  }
}
