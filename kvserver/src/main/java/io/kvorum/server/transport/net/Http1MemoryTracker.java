package io.kvorum.server.transport.net;

import io.kvorum.server.admission.ConnectionAccount;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufHolder;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/// Charges a connection for the heap held by Netty's HTTP/1 decoder: a partial request head and any
/// queued pipelined requests.
///
/// The decoder exposes neither, so they are estimated as the bytes that entered it and did not come
/// out as body content. This handler goes before the decoder, and [#afterDecoder] after it.
/// Confined to the connection's event loop.
final class Http1MemoryTracker extends ChannelInboundHandlerAdapter {
  /// The approximate expansion factor when decoding a minimal header line or request.
  private static final int EXPANSION_FACTOR = 24;

  private final ConnectionAccount account;
  private final int maxHeadBytes;
  private long pendingBytes;
  private long lineBufferBytes; // the decoder's internal buffer, which never shrinks
  private long chargedBytes;
  private long contentBytes; // produced by the current read
  private boolean hasDecoded; // whether the current read produced a message

  Http1MemoryTracker(ConnectionAccount account, int maxHeadBytes) {
    this.account = account;
    this.maxHeadBytes = maxHeadBytes;
  }

  ChannelHandler afterDecoder() {
    return new ChannelInboundHandlerAdapter() {
      @Override
      public void channelRead(ChannelHandlerContext context, Object message) {
        hasDecoded = true;
        contentBytes +=
            message instanceof ByteBufHolder holder ? holder.content().readableBytes() : 0;
        context.fireChannelRead(message);
      }
    };
  }

  /// The socket is read only after all earlier messages have been handled, so if a read produces a
  /// message, all bytes still pending came from that read.
  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    int readBytes = ((ByteBuf) message).readableBytes();
    hasDecoded = false;
    contentBytes = 0;
    context.fireChannelRead(message);
    long headBytes = Math.max(0, readBytes - contentBytes);
    lineBufferBytes = Math.clamp(pendingBytes + headBytes, lineBufferBytes, maxHeadBytes);
    pendingBytes = hasDecoded ? headBytes : Math.min(pendingBytes + headBytes, maxHeadBytes);
    updateCharge(context.isRemoved() ? 0 : lineBufferBytes + EXPANSION_FACTOR * pendingBytes);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    updateCharge(0);
  }

  private void updateCharge(long bytes) {
    long delta = bytes - chargedBytes;
    chargedBytes = bytes;
    account.chargeHeap(delta);
  }
}
