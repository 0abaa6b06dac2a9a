package io.kvorum.server.transport.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class WriteYieldHandlerTest {
  private final List<String> events = new ArrayList<>();
  private final EmbeddedChannel channel =
      new EmbeddedChannel(
          new WriteYieldHandler(),
          new ChannelInboundHandlerAdapter() {
            @Override
            public void channelWritabilityChanged(ChannelHandlerContext context) {
              events.add(context.channel().isWritable() ? "refill" : "pause");
            }
          });

  @Test
  void queuedTask_bufferDrainsRepeatedly_runsBeforeASingleRefill() {
    for (int round = 0; round < 2; round++) {
      channel.eventLoop().execute(() -> events.add("task"));
      channel.pipeline().fireChannelWritabilityChanged().fireChannelWritabilityChanged();
      channel.runPendingTasks();
    }

    assertThat(events).containsExactly("task", "refill", "task", "refill");
  }

  @Test
  void writer_bufferFills_isPausedImmediately() {
    channel.eventLoop().execute(() -> events.add("task"));

    var unused = channel.pipeline().write(channel.alloc().heapBuffer().writeZero(1 << 20));

    assertThat(events).startsWith("pause");
    channel.finishAndReleaseAll();
  }
}
