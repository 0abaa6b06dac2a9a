package io.kvorum.server.response;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.MemoryLedger;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.IntConsumer;

/// A transport that a test drives: it keeps what is written until the client is told to read. Its
/// event loop runs only when the test says so.
public final class FakeResponseStream extends ResponseStream {
  public final MemoryLedger ledger;
  public final ResponseSender sender;

  /// The status with which the sender has closed the call.
  public Optional<Status> closedWith = Optional.empty();

  public Optional<Status> abortedWith = Optional.empty();

  /// Whether an interceptor drops the messages.
  public boolean dropsMessages;

  public Runnable onReady = () -> {};

  /// Runs after the sender has been told that a buffer was sent, before any task.
  public Runnable afterRead = () -> {};

  private final CallAccount account;
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final Queue<Map.Entry<ByteBuf, IntConsumer>> unread = new ArrayDeque<>();
  private final ByteString.Output received = ByteString.newOutput();

  public FakeResponseStream(long responseBytes) {
    this.ledger = new MemoryLedger(64 << 20, responseBytes, 9);
    this.account = ledger.open("10.0.0.1", () -> {}).openCall();
    this.sender =
        new ResponseSender(
            this, this::intercept, status -> closedWith = Optional.of(status), () -> onReady.run());
  }

  private void intercept() {
    if (!dropsMessages) {
      var _ = takeAnnouncement();
    }
  }

  @Override
  public CallAccount account() {
    return account;
  }

  @Override
  public Executor loop() {
    return tasks::add;
  }

  @Override
  protected void write(Piece.Part part, IntConsumer onDone) {
    part.buffers().forEach(buffer -> unread.add(Map.entry(buffer, onDone)));
  }

  @Override
  protected void abort(Status status) {
    abortedWith = Optional.of(status);
  }

  public void runTasks() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
  }

  public long unreadBytes() {
    return unread.stream().mapToLong(entry -> entry.getKey().readableBytes()).sum();
  }

  /// Lets the client read one buffer, and returns whether there was one.
  public boolean readBuffer() {
    runTasks();
    Map.Entry<ByteBuf, IntConsumer> next = unread.poll();
    if (next != null) {
      byte[] bytes = ByteBufUtil.getBytes(next.getKey());
      next.getKey().release();
      received.write(bytes, 0, bytes.length);
      next.getValue().accept(bytes.length);
      afterRead.run();
      runTasks();
    }
    return next != null;
  }

  /// Lets the client read all that it can get, and returns its messages so far.
  public List<ByteString> readMessages() {
    while (readBuffer()) {}
    List<ByteString> messages = new ArrayList<>();
    ByteBuffer bytes = received.toByteString().asReadOnlyByteBuffer();
    while (bytes.hasRemaining()) {
      assertThat(bytes.get()).as("the compression flag").isZero();
      messages.add(ByteString.copyFrom(bytes, bytes.getInt()));
    }
    return messages;
  }

  public void assertHoldsNoMemory() {
    assertThat(ledger.usedBytes()).isZero();
    assertThat(ledger.responses().usedBytes()).isZero();
    assertThat(account.isPinning()).isFalse();
  }
}
