package io.kvorum.server.net;

import io.kvorum.server.admission.ConnectionAccount;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufHolder;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/// Charges a connection for the heap in Netty's HTTP/1 decoder: an incomplete request head, and
/// pipelined requests that wait for their turn.
///
/// The decoder does not expose either, so this class estimates them from the bytes that went in and
/// did not come out as body content. It sits before the decoder, and [#afterDecoder] behind it.
/// Owned by the connection's event loop.
final class Http1HeadMeter extends ChannelInboundHandlerAdapter {
  /// A header line or a request of minimal length grows by about this factor when it is decoded.
  private static final int EXPANSION = 24;

  private final ConnectionAccount account;
  private final int maxHeadBytes;
  private long pendingBytes;
  private long lineBufferBytes; // the decoder's own buffer, which never shrinks
  private long chargedBytes;
  private long contentBytes; // that the current read has yielded
  private boolean hasDecoded; // whether the current read has yielded anything

  Http1HeadMeter(ConnectionAccount account, int maxHeadBytes) {
    this.account = account;
    this.maxHeadBytes = maxHeadBytes;
  }

  ChannelHandler afterDecoder() {
    return new ChannelInboundHandlerAdapter() {
      @Override
      public void channelRead(ChannelHandlerContext context, Object message) {
        hasDecoded = true;
        contentBytes += message instanceof ByteBufHolder part ? part.content().readableBytes() : 0;
        context.fireChannelRead(message);
      }
    };
  }

  /// The socket is only read once all earlier messages have been handled. So if a read yields a
  /// message, whatever is pending afterwards came with that read.
  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    int readBytes = ((ByteBuf) message).readableBytes();
    hasDecoded = false;
    contentBytes = 0;
    context.fireChannelRead(message);
    long headBytes = Math.max(0, readBytes - contentBytes);
    lineBufferBytes = Math.clamp(pendingBytes + headBytes, lineBufferBytes, maxHeadBytes);
    pendingBytes = hasDecoded ? headBytes : Math.min(pendingBytes + headBytes, maxHeadBytes);
    chargeTotal(context.isRemoved() ? 0 : lineBufferBytes + EXPANSION * pendingBytes);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    chargeTotal(0);
  }

  private void chargeTotal(long bytes) {
    long change = bytes - chargedBytes;
    chargedBytes = bytes;
    account.chargeHeap(change);
  }
}
