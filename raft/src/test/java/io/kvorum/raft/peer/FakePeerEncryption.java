package io.kvorum.raft.peer;

import io.kvorum.raft.membership.MemberId;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.util.AttributeKey;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/// A fake TLS provider that flips bits. The first byte of a connection identifies the initiating
/// member, standing in for a certificate.
final class FakePeerEncryption implements PeerEncryption {
  private static final int MASK = 0x5a;
  private static final AttributeKey<MemberId> NAME =
      AttributeKey.valueOf(FakePeerEncryption.class, "name");

  /// The addresses in each member's certificate.
  static final Map<MemberId, List<PeerAddress>> CERTIFIED = new ConcurrentHashMap<>();

  /// The encrypted connections that this member has accepted.
  final AtomicInteger accepted = new AtomicInteger();

  /// All encrypted connections of this member so far.
  final Queue<Channel> channels = new ConcurrentLinkedQueue<>();

  private final MemberId name;

  /// @param name the identity that this member presents
  FakePeerEncryption(MemberId name) {
    this.name = name;
  }

  @Override
  public void accept(Channel channel) {
    accepted.incrementAndGet();
    channels.add(channel);
    channel.pipeline().addLast(new BitFlipHandler());
  }

  @Override
  public Consumer<Channel> dial(PeerAddress address) {
    return channel -> {
      channel.attr(NAME).set(name);
      channels.add(channel);
      channel.pipeline().addLast(new BitFlipHandler());
    };
  }

  @Override
  public boolean verifyPeer(Channel channel, List<PeerAddress> addresses) {
    return addresses.isEmpty() || addresses.equals(CERTIFIED.get(channel.attr(NAME).get()));
  }

  private static final class BitFlipHandler extends ChannelDuplexHandler {
    @Override
    public void channelActive(ChannelHandlerContext context) {
      MemberId own = context.channel().attr(NAME).get();
      if (own != null) {
        var _ = context.write(context.alloc().buffer(1).writeByte((int) own.value()));
      }
      context.fireChannelActive();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ByteBuf bytes = (ByteBuf) message;
      if (context.channel().attr(NAME).get() == null) {
        context.channel().attr(NAME).set(new MemberId(bytes.readByte()));
      }
      context.fireChannelRead(flipped(context, bytes));
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
      var _ = context.write(flipped(context, (ByteBuf) message), promise);
    }

    private static ByteBuf flipped(ChannelHandlerContext context, ByteBuf bytes) {
      ByteBuf flipped = context.alloc().directBuffer(bytes.readableBytes());
      while (bytes.isReadable()) {
        flipped.writeByte(bytes.readByte() ^ MASK);
      }
      bytes.release();
      return flipped;
    }
  }
}
