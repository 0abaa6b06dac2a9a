package io.kvorum.client.core;

import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import java.net.UnixDomainSocketAddress;
import java.util.concurrent.ThreadFactory;

/// Creates channels to Unix domain sockets. These require an NIO event loop, and gRPC's default is
/// not necessarily NIO, so they share one daemon thread that is started on the first connection.
final class DomainSockets {
  private static final EventLoopGroup EVENT_LOOP =
      new MultiThreadIoEventLoopGroup(
          1, (ThreadFactory) DomainSockets::newThread, NioIoHandler.newFactory());

  private DomainSockets() {}

  static NettyChannelBuilder channelBuilder(UnixDomainSocketAddress socket) {
    String fileName = String.valueOf(socket.getPath().getFileName());
    return NettyChannelBuilder.forAddress(socket)
        .channelType(NioDomainSocketChannel.class, UnixDomainSocketAddress.class)
        .eventLoopGroup(EVENT_LOOP)
        .withOption(ChannelOption.SO_KEEPALIVE, null) // gRPC sets it, and Netty would warn
        .overrideAuthority(fileName.replaceAll("[^\\w.:-]", "_"));
  }

  private static Thread newThread(Runnable task) {
    Thread thread = new Thread(task, "kvorum-client-domain-sockets");
    thread.setDaemon(true);
    return thread;
  }
}
