package io.kvorum.server.transport.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.pipeline.admission.ClientBudget;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2Connection;
import io.netty.handler.codec.http2.DefaultHttp2ConnectionEncoder;
import io.netty.handler.codec.http2.DefaultHttp2FrameWriter;
import io.netty.handler.codec.http2.Http2Connection;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class GrpcStreamTest {
  private static final class ExhaustedAllocator extends AbstractByteBufAllocator {
    @Override
    protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
      throw new OutOfMemoryError();
    }

    @Override
    protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
      throw new OutOfMemoryError();
    }

    @Override
    public boolean isDirectBufferPooled() {
      return false;
    }
  }

  @Test
  void write_allocationFails_tellsTheWriterThatTheCallIsClosed() throws Exception {
    EmbeddedChannel channel = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
    channel.config().setAllocator(new ExhaustedAllocator());
    Http2Connection connection = new DefaultHttp2Connection(true);
    GrpcStream stream =
        new GrpcStream(
            channel.pipeline().firstContext(),
            new DefaultHttp2ConnectionEncoder(connection, new DefaultHttp2FrameWriter()),
            connection.remote().createStream(3, false).close(),
            new ClientBudget(1 << 20, 1).open("10.0.0.7", () -> {}).openCall(),
            new ClientSendQueue(0));
    List<String> events = new ArrayList<>();

    stream.write(new byte[1], () -> events.add("written"), () -> events.add("closed"));
    channel.runPendingTasks();

    assertThat(events).containsExactly("closed");
  }
}
