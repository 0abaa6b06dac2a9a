package io.kvorum.server.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class WriteYieldHandlerTest {
  private final List<String> events = new ArrayList<>();
  private long nowNanos;
  private final EmbeddedChannel channel =
      new EmbeddedChannel(
          new WriteYieldHandler(() -> nowNanos),
          new ChannelDuplexHandler() {
            @Override
            public void flush(ChannelHandlerContext context) {
              events.add("refill");
            }

            @Override
            public void channelWritabilityChanged(ChannelHandlerContext context) {
              events.add("search of all streams");
            }
          });

  @Test
  void withinTheQuantum_bufferDrains_refillsImmediately() {
    channel.pipeline().fireChannelWritabilityChanged().fireChannelWritabilityChanged();

    assertThat(events).containsExactly("refill", "refill");
  }

  @Test
  void quantumUsedUp_bufferDrainsRepeatedly_refillsOnceAfterQueuedTasks() {
    for (int round = 0; round < 2; round++) {
      events.clear();
      useUpQuantum();

      channel.pipeline().fireChannelWritabilityChanged().fireChannelWritabilityChanged();
      channel.runPendingTasks();

      assertThat(events).containsExactly("refill", "task", "refill");
    }
  }

  @Test
  void withinTheQuantum_bufferFills_doesNotRefill() {
    var unused = channel.pipeline().write(channel.alloc().heapBuffer().writeZero(1 << 20));
    channel.runPendingTasks();

    assertThat(events).isEmpty();
    channel.finishAndReleaseAll();
  }

  private void useUpQuantum() {
    channel.eventLoop().execute(() -> events.add("task"));
    channel.pipeline().fireChannelWritabilityChanged();
    nowNanos += WriteYieldHandler.QUANTUM_NANOS;
  }
}
