package io.kvorum.server.transport.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.replica.ManualClock;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.MemoryLedger;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReadSchedulerTest {
  private final ManualClock clock = new ManualClock();
  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final MemoryLedger budget = new MemoryLedger(1 << 20, 0, 10);
  private Duration readTime = Duration.ofMillis(20);
  private int reads;

  @BeforeEach
  void register() {
    channel.freezeTime();
    new ReadScheduler(channel.eventLoop(), clock)
        .register(channel, budget.open("10.0.0.1", () -> {}));
    channel
        .pipeline()
        .addLast(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object message) {
                reads++;
                clock.advance(readTime);
              }
            });
  }

  @Test
  void cheapRead_handled_keepsReading() {
    readTime = Duration.ofNanos(300_000);

    read(1);

    assertThat(channel.config().isAutoRead()).isTrue();
  }

  @Test
  void expensiveRead_handled_suspendsUntilTheNextIteration() {
    read(1);
    assertThat(channel.config().isAutoRead()).isFalse();

    channel.advanceTimeBy(1, TimeUnit.MILLISECONDS);
    channel.runPendingTasks();

    assertThat(channel.config().isAutoRead()).isTrue();
  }

  @Test
  void expensiveDeferredTasks_anotherTenantDefersOne_itRunsAfterTheFirst() {
    CallAccount greedy = budget.open("10.0.0.2", () -> {}).openCall();
    CallAccount modest = budget.open("10.0.0.3", () -> {}).openCall();
    List<CallAccount> served = new ArrayList<>();
    for (CallAccount call : List.of(greedy, greedy, greedy, modest)) {
      ReadScheduler.defer(
          channel,
          call,
          () -> {
            served.add(call);
            clock.advance(readTime);
          });
    }

    for (int iteration = 1; iteration <= 4; iteration++) {
      channel.advanceTimeBy(1, TimeUnit.MILLISECONDS);
      channel.runPendingTasks();
      assertThat(served).hasSize(iteration);
    }

    assertThat(served).containsExactly(greedy, modest, greedy, greedy);
  }

  @Test
  void oneSlowRead_afterFastOnes_onlyHalvesTheReadSize() {
    readTime = Duration.ofNanos(100_000);
    var handle =
        (RecvByteBufAllocator.ExtendedHandle)
            channel.config().getRecvByteBufAllocator().newHandle();
    for (int i = 0; i < 10; i++) {
      var _ = fillBuffer(handle);
    }

    readTime = Duration.ofMillis(50);

    assertThat(fillBuffer(handle)).isEqualTo(128 << 10);
    assertThat(fillBuffer(handle)).isEqualTo(64 << 10);
  }

  /// Delivers as much as the scheduler allows, and returns its size.
  private int fillBuffer(RecvByteBufAllocator.ExtendedHandle handle) {
    ByteBuf buffer = handle.allocate(UnpooledByteBufAllocator.DEFAULT);
    int size = buffer.capacity();
    handle.attemptedBytesRead(size);
    handle.lastBytesRead(size);
    channel.pipeline().fireChannelRead(buffer.writerIndex(size)).fireChannelReadComplete();
    buffer.release();
    return size;
  }

  /// HTTP/1 requests the next read while handling the current one.
  @Test
  void suspendedConnection_readWasAlreadyRequested_isHandled() {
    channel.config().setAutoRead(false);
    read(1);

    read(1);

    assertThat(reads).isEqualTo(2);
    assertThat(channel.isOpen()).isTrue();
  }

  @Test
  void clientDisconnectedAfterExpensiveRequests_nettyDrainsSocket_remainderIsDropped() {
    read(50);

    assertThat(reads).isOne();
    assertThat(channel.isOpen()).isFalse();
  }

  /// Delivers this many buffers in one iteration of the loop.
  private void read(int buffers) {
    for (int i = 0; i < buffers; i++) {
      channel.pipeline().fireChannelRead(Unpooled.wrappedBuffer(new byte[100]));
    }
    channel.pipeline().fireChannelReadComplete();
  }
}
