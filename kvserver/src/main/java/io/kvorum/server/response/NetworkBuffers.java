package io.kvorum.server.response;

import com.google.protobuf.CodedOutputStream;
import io.grpc.Status;
import io.kvorum.common.Invariant;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.GZIPOutputStream;

/// Encodes bytes into pooled direct buffers, which the socket takes without another copy. The
/// caller accounts for their memory.
final class NetworkBuffers {
  /// Each buffer is freed, and counts as progress, once it has been sent. Much smaller ones would
  /// cost more time to allocate than to fill.
  private static final int BLOCK_BYTES = 64 << 10;

  /// Small fields are coalesced in a buffer of this size, and large ones bypass it.
  private static final int ENCODER_BYTES = 1 << 10;

  /// More than gzip adds to a small message.
  private static final int GZIP_FRAMING_BYTES = 64;

  private static final Status EXHAUSTED =
      Status.UNAVAILABLE.withDescription("kvorum: network memory is exhausted");

  private NetworkBuffers() {}

  /// Returns buffers with exactly the `length` bytes that `encoder` writes. The caller must release
  /// them.
  static List<ByteBuf> encode(int length, Encoder encoder) {
    Blocks blocks = new Blocks(length, BLOCK_BYTES);
    boolean isComplete = false;
    try {
      CodedOutputStream out =
          CodedOutputStream.newInstance(blocks, Math.min(length, ENCODER_BYTES));
      encoder.writeTo(out);
      out.flush();
      Invariant.check(
          out.getTotalBytesWritten() == length,
          "wrote %d bytes of a response, expected %d",
          out.getTotalBytesWritten(),
          length);
      isComplete = true;
      return blocks.buffers;
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error writing to memory", e);
    } finally {
      if (!isComplete) {
        blocks.buffers.forEach(ByteBuf::release);
      }
    }
  }

  /// Returns a gRPC message, with its prefix, compressed. Releases and removes each buffer of
  /// `message` as it is read, so that both are never in memory whole.
  static List<ByteBuf> gzipMessage(List<ByteBuf> message) {
    int length = message.stream().mapToInt(ByteBuf::readableBytes).sum();
    Blocks blocks = new Blocks(Long.MAX_VALUE, Math.min(BLOCK_BYTES, length + GZIP_FRAMING_BYTES));
    boolean isComplete = false;
    try {
      blocks.write(new byte[Piece.PREFIX_BYTES]);
      message.getFirst().skipBytes(Piece.PREFIX_BYTES);
      try (OutputStream out = new GZIPOutputStream(blocks, ENCODER_BYTES)) {
        while (!message.isEmpty()) {
          message.getFirst().readBytes(out, message.getFirst().readableBytes());
          message.removeFirst().release();
        }
      }
      int total = blocks.buffers.stream().mapToInt(ByteBuf::readableBytes).sum();
      blocks.buffers.getFirst().setByte(0, 1).setInt(1, total - Piece.PREFIX_BYTES);
      isComplete = true;
      return blocks.buffers;
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error writing to memory", e);
    } finally {
      if (!isComplete) {
        blocks.buffers.forEach(ByteBuf::release);
      }
    }
  }

  private static final class Blocks extends OutputStream {
    private final List<ByteBuf> buffers = new ArrayList<>(1);
    private final int blockBytes;
    private long unallocatedBytes;

    Blocks(long maxBytes, int blockBytes) {
      this.blockBytes = blockBytes;
      this.unallocatedBytes = maxBytes;
    }

    @Override
    public void write(int b) {
      writableBlock().writeByte(b);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
      for (int written = 0; written < length; ) {
        ByteBuf block = writableBlock();
        int count = Math.min(length - written, block.writableBytes());
        block.writeBytes(bytes, offset + written, count);
        written += count;
      }
    }

    private ByteBuf writableBlock() {
      if (buffers.isEmpty() || !buffers.getLast().isWritable()) {
        Invariant.check(unallocatedBytes > 0, "a response is longer than expected");
        int capacity = (int) Math.min(unallocatedBytes, blockBytes);
        try {
          buffers.add(ByteBufAllocator.DEFAULT.directBuffer(capacity, capacity));
        } catch (OutOfMemoryError e) {
          throw EXHAUSTED.withCause(e).asRuntimeException();
        }
        unallocatedBytes -= capacity;
      }
      return buffers.getLast();
    }
  }
}
