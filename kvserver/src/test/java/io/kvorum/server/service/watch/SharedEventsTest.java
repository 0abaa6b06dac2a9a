package io.kvorum.server.service.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.watch.EncodedEvent;
import io.kvorum.mvcc.watch.WatchSink.Batch;
import io.kvorum.server.pipeline.admission.CallAccount;
import io.kvorum.server.pipeline.admission.ClientBudget;
import io.kvorum.server.pipeline.admission.MemoryBudget;
import io.kvorum.server.pipeline.admission.MemoryBudget.Size;
import io.kvorum.server.transport.net.CallStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

class SharedEventsTest {
  private final MemoryBudget budget = new MemoryBudget(Size.ofHeap(100), () -> 0);
  private final CallAccount call = new ClientBudget(1 << 20, 9).open("a", () -> {}).openCall();
  private final SharedEvents shared = new SharedEvents();
  private Runnable finishWrite = () -> {};

  @Test
  void sameEvents_twoReaders_takeMemoryOnceUntilBothHaveFinished() {
    SharedEvents.Reader first = create(batch("value"));
    SharedEvents.Reader second = shared.tryJoin(batch("value"), call, () -> {}).orElseThrow();

    first.close();
    assertThat(budget.used().heapBytes()).isEqualTo(batch("value").bytes());
    second.close();

    assertThat(budget.used()).isEqualTo(Size.ZERO);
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
    var sender =
        new SharedEventSender(frames, create(batch), new IdleCall(), new BlockedStream(), () -> {});
    sender.start();

    sender.abort();
    assertThat(call.isPinning()).isTrue();
    finishWrite.run();

    assertThat(budget.used()).isEqualTo(Size.ZERO);
  }

  private SharedEvents.Reader create(Batch batch) {
    var memory = budget.reserve(call, Size.ofHeap(batch.bytes()), () -> {}, () -> {});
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

  private static final class IdleCall extends ServerCall<Void, WatchFrame> {
    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(WatchFrame message) {}

    @Override
    public void close(Status status, Metadata trailers) {}

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<Void, WatchFrame> getMethodDescriptor() {
      throw new UnsupportedOperationException();
    }
  }

  private final class BlockedStream implements CallStream {
    @Override
    public void write(ByteString bytes, Runnable onWritten, Runnable onClosed) {
      finishWrite = onWritten;
    }

    @Override
    public CallAccount account() {
      return call;
    }

    @Override
    public Wait waitingFor() {
      return Wait.READER;
    }

    @Override
    public long position() {
      return 0;
    }

    @Override
    public void releaseRequest() {}

    @Override
    public void onTick(Runnable action) {}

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
