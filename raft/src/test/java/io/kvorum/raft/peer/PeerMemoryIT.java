package io.kvorum.raft.peer;

import static io.kvorum.raft.peer.PeerFixture.FIRST;
import static io.kvorum.raft.peer.PeerFixture.FIRST_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.LIMITS;
import static io.kvorum.raft.peer.PeerFixture.SECOND;
import static io.kvorum.raft.peer.PeerFixture.SECOND_IDENTITY;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.kvorum.raft.peer.PeerAddress.Security;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PeerMemoryIT {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void directMemoryExhausted_messageSent_onlyTheConnectionCloses(boolean atReceiver)
      throws Exception {
    FakePeerTlsProvider receiving = new FakePeerTlsProvider(FIRST);
    FakePeerTlsProvider sending = new FakePeerTlsProvider(SECOND);
    try (TransportNode receiver = new TransportNode(FIRST_IDENTITY, LIMITS, receiving);
        TransportNode sender = new TransportNode(SECOND_IDENTITY, LIMITS, sending)) {
      receiver.listen(directory, (_, _) -> {}, Security.TLS);
      sender.setPeer(FIRST, receiver.addresses());
      sender.events.await("connected 1 OUTGOING");

      (atReceiver ? receiving : sending)
          .channels
          .element()
          .config()
          .setAllocator(new ExhaustedAllocator());
      sender.send(FIRST, 16);

      sender.events.await("connected 1 OUTGOING");
      sender.send(FIRST, 17);
      assertThat(receiver.nextDelivered()).isEqualTo(17);
      assertThat(receiver.events.events).doesNotContain("failed");
      assertThat(sender.events.events).doesNotContain("failed");
    }
  }

  @Test
  void largeFrame_onlyLengthReceived_isNotAllocated() {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    FrameDecoder decoder = new FrameDecoder();
    decoder.setMaxFrameBytes(16 << 20);
    EmbeddedChannel channel = new EmbeddedChannel(decoder);
    ByteBuf start = Unpooled.buffer().writeInt(16 << 20).writeLong(17);
    long before = threads.getCurrentThreadAllocatedBytes();

    channel.writeInbound(start);

    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(4 << 20);
  }

  private static final class ExhaustedAllocator extends AbstractByteBufAllocator {
    @Override
    protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
      return newDirectBuffer(initialCapacity, maxCapacity);
    }

    @Override
    protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
      throw new OutOfMemoryError("Cannot reserve direct buffer memory");
    }

    @Override
    public boolean isDirectBufferPooled() {
      return false;
    }
  }
}
