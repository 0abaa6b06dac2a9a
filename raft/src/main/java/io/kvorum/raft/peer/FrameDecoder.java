package io.kvorum.raft.peer;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Splits the stream into frames: a length of 4 bytes, big-endian, followed by as many bytes, which
/// are passed on as a `byte[]`. If a length is too large, one [BadFrame] is passed on, and nothing
/// after it.
///
/// Incoming bytes are copied directly into their frame. The frame grows with the bytes that have
/// arrived, so merely announcing a length claims no memory.
///
/// Owned by the connection's event loop.
final class FrameDecoder extends ChannelInboundHandlerAdapter {
  static final int LENGTH_BYTES = 4;

  /// Longest handshake or reply to one. It limits the memory that an unknown sender can occupy.
  static final int HANDSHAKE_BYTES = 1024;

  /// The first two bytes of an alert, with which a port with TLS answers to plain text.
  private static final int TLS_ALERT = 0x1503;

  /// A frame has room for at most this many times the bytes that have arrived. A large factor keeps
  /// the copying low.
  private static final int GROWTH = 8;

  private static final byte[] EMPTY = new byte[0];

  private int maxBytes = HANDSHAKE_BYTES;
  private long length; // of the next frame, as far as it has arrived
  private int lengthBytes;
  private byte @Nullable [] frame; // null between frames
  private int filled;
  private boolean isBroken;
  private boolean hasPassedOn; // since the last read of the socket

  /// Sets the longest frame, from the next one on.
  void allow(int bytes) {
    maxBytes = bytes;
  }

  /// The length of the frame that is arriving; 0 between frames.
  long announcedBytes() {
    return frame == null ? 0 : length;
  }

  /// Frees the incomplete frame at once, and ignores all further input.
  void discard() {
    isBroken = true;
    frame = null;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf in = (ByteBuf) message;
    try {
      while (in.isReadable() && !isBroken) {
        if (frame == null) {
          readLength(context, in);
        } else {
          fill(context, in, frame);
        }
      }
    } finally {
      in.release();
    }
  }

  private void readLength(ChannelHandlerContext context, ByteBuf in) {
    length = length << Byte.SIZE | in.readUnsignedByte();
    lengthBytes++;
    if (lengthBytes < LENGTH_BYTES) {
      return;
    }
    if (length > maxBytes) {
      isBroken = true;
      passOn(
          context,
          new BadFrame(
              length >>> Short.SIZE == TLS_ALERT
                  ? "the port requires TLS, so its URL must begin with https://"
                  : "a frame of %d bytes is longer than the limit of %d"
                      .formatted(length, maxBytes)));
      return;
    }
    frame = EMPTY;
    filled = 0;
    fill(context, in, frame); // an empty frame is complete at once
  }

  private void fill(ChannelHandlerContext context, ByteBuf in, byte[] current) {
    int bytes = (int) Math.min(length - filled, in.readableBytes());
    byte[] target = current;
    if (filled + bytes > target.length) {
      target = Arrays.copyOf(target, (int) Math.min(length, (long) GROWTH * (filled + bytes)));
      frame = target;
    }
    in.readBytes(target, filled, bytes);
    filled += bytes;
    if (filled == length) {
      frame = null;
      length = 0;
      lengthBytes = 0;
      passOn(context, target);
    }
  }

  private void passOn(ChannelHandlerContext context, Object whole) {
    hasPassedOn = true;
    context.fireChannelRead(whole);
  }

  /// With manual reads, the caller has asked for a frame. If only a part of one came, this reads
  /// on.
  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (!hasPassedOn && !context.channel().config().isAutoRead()) {
      context.read();
    }
    hasPassedOn = false;
    context.fireChannelReadComplete();
  }

  /// The stream is not a sequence of frames.
  record BadFrame(String reason) {}
}
