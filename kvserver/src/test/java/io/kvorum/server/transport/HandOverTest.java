package io.kvorum.server.transport;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// The loop of the handshakes has a low priority, so it can stand still at any moment of a move.
class HandOverTest {
  private final CompletableFuture<Void> mayGoOn = new CompletableFuture<>();
  private final EventLoopGroup handshaking =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final EventLoopGroup serving = new StoppingItsCaller();

  @AfterEach
  void close() {
    mayGoOn.complete(null);
    var _ = handshaking.shutdownGracefully(0, 60, SECONDS).awaitUninterruptibly();
    var _ = serving.shutdownGracefully(0, 60, SECONDS).awaitUninterruptibly();
  }

  @Test
  void oldLoop_standsStillAfterItGaveTheConnectionAway_newLoopGetsTheBytes() throws Exception {
    CompletableFuture<Thread> reader = new CompletableFuture<>();
    Channel channel = new NioSocketChannel();
    channel
        .pipeline()
        .addLast(
            new HandOver(serving),
            new SimpleChannelInboundHandler<ByteBuf>() {
              @Override
              protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
                reader.complete(Thread.currentThread());
              }
            });
    var _ = handshaking.register(channel).sync();

    channel.pipeline().fireChannelRead(Unpooled.wrappedBuffer(new byte[] {1}));

    assertThat(reader).succeedsWithin(60, SECONDS).matches(serving.next()::inEventLoop);
  }

  /// One loop. Whoever registers a connection with it stands still afterwards.
  private final class StoppingItsCaller extends MultiThreadIoEventLoopGroup {
    StoppingItsCaller() {
      super(1, NioIoHandler.newFactory());
    }

    @Override
    public ChannelFuture register(Channel channel) {
      return register(channel.newPromise());
    }

    @Override
    public ChannelFuture register(ChannelPromise promise) {
      ChannelFuture registered = super.register(promise);
      mayGoOn.join();
      return registered;
    }
  }
}
