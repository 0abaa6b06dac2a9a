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
final class FakePeerTlsProvider implements PeerTlsProvider {
  private static final int MASK = 0x5a;
  private static final AttributeKey<MemberId> PEER_ID =
      AttributeKey.valueOf(FakePeerTlsProvider.class, "name");

  /// The addresses in each member's certificate.
  static final Map<MemberId, List<PeerAddress>> CERTIFICATE_ADDRESSES = new ConcurrentHashMap<>();

  /// The encrypted connections that this member has accepted.
  final AtomicInteger accepted = new AtomicInteger();

  /// All encrypted connections of this member so far.
  final Queue<Channel> channels = new ConcurrentLinkedQueue<>();

  private final MemberId localId;

  /// @param localId the identity that this member presents
  FakePeerTlsProvider(MemberId localId) {
    this.localId = localId;
  }

  @Override
  public void initServerChannel(Channel channel) {
    accepted.incrementAndGet();
    channels.add(channel);
    channel.pipeline().addLast(new BitFlipHandler());
  }

  @Override
  public Consumer<Channel> newClientInitializer(PeerAddress address) {
    return channel -> {
      channel.attr(PEER_ID).set(localId);
      channels.add(channel);
      channel.pipeline().addLast(new BitFlipHandler());
    };
  }

  @Override
  public boolean verifyPeer(Channel channel, List<PeerAddress> addresses) {
    return addresses.isEmpty()
        || addresses.equals(CERTIFICATE_ADDRESSES.get(channel.attr(PEER_ID).get()));
  }

  private static final class BitFlipHandler extends ChannelDuplexHandler {
    @Override
    public void channelActive(ChannelHandlerContext context) {
      MemberId own = context.channel().attr(PEER_ID).get();
      if (own != null) {
        var _ = context.write(context.alloc().buffer(1).writeByte((int) own.value()));
      }
      context.fireChannelActive();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ByteBuf bytes = (ByteBuf) message;
      if (context.channel().attr(PEER_ID).get() == null) {
        context.channel().attr(PEER_ID).set(new MemberId(bytes.readByte()));
      }
      context.fireChannelRead(flipBits(context, bytes));
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
      var _ = context.write(flipBits(context, (ByteBuf) message), promise);
    }

    private static ByteBuf flipBits(ChannelHandlerContext context, ByteBuf bytes) {
      ByteBuf flipBits = context.alloc().directBuffer(bytes.readableBytes());
      while (bytes.isReadable()) {
        flipBits.writeByte(bytes.readByte() ^ MASK);
      }
      bytes.release();
      return flipBits;
    }
  }
}
