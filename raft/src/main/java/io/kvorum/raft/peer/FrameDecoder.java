package io.kvorum.raft.peer;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Decodes frames with a 4-byte big-endian length prefix and emits each as a `byte[]`. An oversized
/// length produces a single [BadFrame], after which all input is discarded.
///
/// Incoming bytes are copied directly into the frame. The frame grows as data arrives, so a length
/// prefix alone allocates no memory.
///
/// Confined to the connection's event loop.
final class FrameDecoder extends ChannelInboundHandlerAdapter {
  static final int LENGTH_BYTES = 4;

  /// The maximum size of a handshake or its reply. Bounds the memory that an unidentified sender
  /// can consume.
  static final int MAX_HANDSHAKE_BYTES = 1024;

  /// The first two bytes of the alert that a TLS port sends in response to plaintext.
  private static final int TLS_ALERT = 0x1503;

  /// A frame's capacity is at most this multiple of the bytes received. A large factor minimizes
  /// copying.
  private static final int GROWTH_FACTOR = 8;

  private static final byte[] EMPTY = new byte[0];

  private int maxBytes = MAX_HANDSHAKE_BYTES;
  private long length; // length of the next frame; may be partially read
  private int lengthBytes;
  private byte @Nullable [] frame; // null between frames
  private int receivedBytes;
  private boolean isDiscarding;
  private boolean hasEmitted; // whether a frame was emitted since the last socket read

  /// Sets the maximum size of subsequent frames.
  void setMaxFrameBytes(int bytes) {
    maxBytes = bytes;
  }

  /// The declared length of the frame being received, or 0 between frames.
  long pendingFrameBytes() {
    return frame == null ? 0 : length;
  }

  /// Releases the partial frame and ignores all further input.
  void discard() {
    isDiscarding = true;
    frame = null;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf in = (ByteBuf) message;
    try {
      while (in.isReadable() && !isDiscarding) {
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
      isDiscarding = true;
      emit(
          context,
          new BadFrame(
              length >>> Short.SIZE == TLS_ALERT
                  ? "the port requires TLS, so its URL must start with https://"
                  : "a frame of %d bytes exceeds the limit of %d".formatted(length, maxBytes)));
      return;
    }
    frame = EMPTY;
    receivedBytes = 0;
    fill(context, in, frame); // completes an empty frame
  }

  private void fill(ChannelHandlerContext context, ByteBuf in, byte[] current) {
    int bytes = (int) Math.min(length - receivedBytes, in.readableBytes());
    byte[] target = current;
    if (receivedBytes + bytes > target.length) {
      target =
          Arrays.copyOf(
              target, (int) Math.min(length, (long) GROWTH_FACTOR * (receivedBytes + bytes)));
      frame = target;
    }
    in.readBytes(target, receivedBytes, bytes);
    receivedBytes += bytes;
    if (receivedBytes == length) {
      frame = null;
      length = 0;
      lengthBytes = 0;
      emit(context, target);
    }
  }

  private void emit(ChannelHandlerContext context, Object decoded) {
    hasEmitted = true;
    context.fireChannelRead(decoded);
  }

  /// With auto-read disabled, keeps reading until the requested frame is complete.
  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (!hasEmitted && !context.channel().config().isAutoRead()) {
      context.read();
    }
    hasEmitted = false;
    context.fireChannelReadComplete();
  }

  /// Signals a framing error.
  record BadFrame(String reason) {}
}
