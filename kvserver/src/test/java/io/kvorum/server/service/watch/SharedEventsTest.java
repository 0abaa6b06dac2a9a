package io.kvorum.server.service.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.watch.EncodedEvent;
import io.kvorum.mvcc.watch.WatchSink.Batch;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.Purpose;
import io.kvorum.server.response.FakeResponseStream;
import java.util.List;
import org.junit.jupiter.api.Test;

class SharedEventsTest {
  private final FakeResponseStream stream = new FakeResponseStream(100);
  private final CallAccount call = stream.account();
  private final SharedEvents shared = new SharedEvents();

  @Test
  void sameEvents_twoReaders_takeMemoryOnceUntilBothHaveFinished() {
    SharedEvents.Reader first = create(batch("value"));
    SharedEvents.Reader second = shared.tryJoin(batch("value"), call, () -> {}).orElseThrow();

    first.close();
    assertThat(stream.ledger.reservedBytes(Purpose.RESPONSE)).isEqualTo(batch("value").bytes());
    second.close();

    stream.assertHoldsNoMemory();
    assertThat(shared.tryJoin(batch("value"), call, () -> {})).isEmpty();
  }

  @Test
  void otherEventsOfTheSameRevisionAndSize_areNotShared() {
    var _ = create(batch("secret"));

    assertThat(shared.tryJoin(batch("public"), call, () -> {})).isEmpty();
  }

  @Test
  void serverClosesTheCall_writeIsInProgress_memoryStaysReservedUntilItEnds() {
    Batch batch = batch("value");
    var frames = List.of(new WatchFrame(ByteString.EMPTY, batch.events(), false));
    stream.sender.send(new SharedEventSource(frames, create(batch)));

    stream.sender.close();
    assertThat(call.isPinning()).isTrue();
    assertThat(stream.readMessages()).hasSize(1);

    stream.assertHoldsNoMemory();
  }

  private SharedEvents.Reader create(Batch batch) {
    var memory = call.reserve(Purpose.RESPONSE, batch.bytes(), () -> {}, () -> {});
    return shared.create(batch, memory, call, () -> {});
  }

  private static Batch batch(String body) {
    var events =
        List.of(
            new EncodedEvent(
                ByteString.EMPTY,
                Change.Kind.PUT,
                ByteString.copyFromUtf8(body),
                ByteString.EMPTY));
    return new Batch(events, false, 7, EncodedEvent.totalSize(events, false));
  }
}
