package io.kvorum.server.response;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.server.admission.ConnectionAccount;
import io.kvorum.server.admission.HeldMemory;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ResponseSenderTest {
  private static final int MIB = 1 << 20;

  private final FakeResponseStream stream = new FakeResponseStream(8 * MIB);

  /// One message, of which each piece takes as much as there is room for.
  private static final class BytesSource implements ResponseSource {
    final ByteString message;
    int position;
    int reads;
    int closes;

    BytesSource(int length, long seed) {
      byte[] bytes = new byte[length];
      new SplittableRandom(seed).nextBytes(bytes);
      this.message = ByteString.copyFrom(bytes);
    }

    @Override
    public CompletableFuture<Boolean> read(Piece piece) {
      int length = (int) piece.room(Math.min(MIB, message.size() - position));
      ByteString next = message.substring(position, position + length);
      if (reads++ == 0) {
        piece.beginMessage(message.size(), 0, length, out -> out.writeRawBytes(next));
      } else {
        piece.append(length, out -> out.writeRawBytes(next));
      }
      position += length;
      return CompletableFuture.completedFuture(position < message.size());
    }

    @Override
    public void close() {
      closes++;
    }
  }

  @Test
  void clientDoesNotRead_sourceIsReadOnce() {
    BytesSource source = new BytesSource(20 * MIB, 1);

    stream.sender.send(source);
    stream.runTasks();

    assertThat(source.reads).isOne();
    assertThat(stream.sender.isReady()).isFalse();
    assertThat(stream.ledger.responses().usedBytes()).isBetween((long) MIB, MIB + 1_000L);
  }

  /// A later task would hide a round of the event loop from the throttle of writes.
  @Test
  void lastBytesAreSent_readinessIsReportedBeforeTheQueuedTasks() {
    List<String> events = new ArrayList<>();
    stream.onReady = () -> events.add("ready");
    stream.afterRead = () -> events.add("returned");
    stream.sender.send(new BytesSource(40_000, 1));
    assertThat(stream.sender.isReady()).isFalse();

    assertThat(stream.readMessages()).hasSize(1);

    assertThat(events).containsExactly("ready", "returned");
  }

  @Test
  void clientMemoryIsShort_smallPieceIsUnsent_isReadyOnlyOnceItHasBeenSent() {
    List<String> events = new ArrayList<>();
    stream.onReady = () -> events.add("ready");
    stream.sender.send(new BytesSource(100, 1));
    assertThat(stream.sender.isReady()).isTrue();
    ConnectionAccount other = stream.ledger.open("10.0.0.2", () -> {});

    other.chargeHeap(stream.ledger.limitBytes() - MIB);
    assertThat(stream.sender.isReady()).isFalse();
    other.chargeHeap(MIB - stream.ledger.limitBytes());

    assertThat(stream.readMessages()).hasSize(1);
    assertThat(events).containsExactly("ready");
  }

  @Test
  void noMemoryIsSpare_messageIsSentInSmallPiecesWithoutWaiting() {
    HeldMemory all = HeldMemory.leaving(stream.ledger, 0);
    BytesSource source = new BytesSource(MIB, 1);

    stream.sender.send(source);

    assertThat(stream.unreadBytes()).isEqualTo(Piece.PREFIX_BYTES + Piece.MIN_BYTES);
    assertThat(stream.readMessages()).containsExactly(source.message);
    all.close();
    stream.assertHoldsNoMemory();
  }

  @Test
  void interceptorDropsTheMessage_noByteIsSent() {
    stream.dropsMessages = true;
    BytesSource source = new BytesSource(3 * MIB, 1);

    stream.sender.send(source);

    assertThat(stream.readMessages()).isEmpty();
    assertThat(stream.closedWith).isPresent();
    assertThat(source.closes).isOne();
    stream.assertHoldsNoMemory();
  }

  @Test
  void sourceFailsBetweenMessages_callGetsItsStatus() {
    stream.sender.send(new BytesSource(10, 1));
    stream.sender.send(_ -> CompletableFuture.failedFuture(Status.OUT_OF_RANGE.asException()));

    assertThat(stream.readMessages()).hasSize(1);
    assertThat(stream.closedWith).contains(Status.OUT_OF_RANGE);
  }

  @Test
  void sourceFailsWithinTheResponseToAWrite_callIsAbortedAndSaysThatItTookEffect() {
    stream.markApplied();
    BytesSource start = new BytesSource(3 * MIB, 1);
    stream.sender.send(piece ->
        start.reads == 0
            ? start.read(piece)
            : CompletableFuture.failedFuture(Status.OUT_OF_RANGE.asException()));

    while (stream.readBuffer()) {}

    assertThat(stream.closedWith).isEmpty();
    assertThat(stream.abortedWith.orElseThrow().getDescription())
        .startsWith("kvorum: the request took effect");
    stream.assertHoldsNoMemory();
  }

  /// The sources complete late, the client reads at random, and the call can end at any point.
  @Test
  void randomCalls_deliverTheirMessagesInOrderAndLeakNothing() {
    for (int seed = 0; seed < 300; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      FakeResponseStream call = new FakeResponseStream(random.nextInt(MIB));
      Queue<Runnable> pool = new ArrayDeque<>();
      List<BytesSource> sources = new ArrayList<>();
      boolean isCanceled = false;
      for (int step = random.nextInt(200); step > 0; step--) {
        int action = random.nextInt(200);
        if (action < 10) {
          sources.add(new BytesSource(random.nextInt(1 << random.nextInt(19)), step));
          call.sender.send(random.nextBoolean() ? sources.getLast() : on(pool, sources.getLast()));
        } else if (action == 10) {
          isCanceled = true;
          call.sender.close();
        } else if (action < 100 && !pool.isEmpty()) {
          pool.remove().run();
        } else {
          var _ = call.readBuffer();
        }
      }
      call.sender.finish(Status.OK);
      while (call.readBuffer() || !pool.isEmpty()) {
        Optional.ofNullable(pool.poll()).ifPresent(Runnable::run);
      }

      if (!isCanceled) {
        assertThat(call.readMessages().equals(sources.stream().map(it -> it.message).toList()))
            .as("seed %d", seed)
            .isTrue();
        assertThat(call.closedWith).contains(Status.OK);
      }
      assertThat(sources).as("seed %d", seed).allMatch(source -> source.closes == 1);
      call.assertHoldsNoMemory();
    }
  }

  private static ResponseSource on(Queue<Runnable> pool, BytesSource source) {
    return new ResponseSource() {
      @Override
      public CompletableFuture<Boolean> read(Piece piece) {
        return CompletableFuture.supplyAsync(() -> source.read(piece).join(), pool::add);
      }

      @Override
      public void close() {
        source.close();
      }
    };
  }
}
