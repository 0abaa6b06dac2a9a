package io.kvorum.server.net;

import io.kvorum.server.admission.ConnectionAccount;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledDirectByteBuf;
import io.netty.channel.Channel;
import io.netty.util.internal.CleanableDirectBuffer;
import java.nio.ByteBuffer;

/// The buffer allocator of one connection. It charges each direct buffer to the connection's
/// account before taking it from Netty's pool, and refunds it when the buffer is freed.
///
/// Every layer allocates here: the socket, TLS, the HTTP codecs, gRPC and the JSON gateway. The
/// charge is therefore right whichever layer holds on to a buffer or to a slice of it.
///
/// Thread-safe.
final class ChargingAllocator extends AbstractByteBufAllocator {
  /// The heap objects that accompany a queued buffer. Small responses consist mostly of these.
  private static final int OVERHEAD_BYTES = 384;

  /// The longest header of an HTTP/2 frame, with its padding length and priority.
  private static final int FRAME_HEADER_BYTES = 15;

  private final ByteBufAllocator pool = ByteBufAllocator.DEFAULT;
  private final ByteBuffer empty = Unpooled.EMPTY_BUFFER.nioBuffer();
  private final Channel channel;
  private final ConnectionAccount account;

  ChargingAllocator(Channel channel, ConnectionAccount account) {
    super(true);
    this.channel = channel;
    this.account = account;
  }

  /// The HTTP/2 codec encodes response headers into such a buffer. See [#buffer(int)].
  @Override
  public ByteBuf buffer() {
    return channel.isWritable() ? pool.directBuffer() : super.buffer();
  }

  /// Most buffers hold headers, which go straight to the socket. They can only pile up once that is
  /// full, so until then they are not worth charging.
  @Override
  public ByteBuf buffer(int initialCapacity) {
    return initialCapacity <= FRAME_HEADER_BYTES && channel.isWritable()
        ? pool.directBuffer(initialCapacity)
        : super.buffer(initialCapacity);
  }

  @Override
  protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
    return new ChargedBuffer(maxCapacity).capacity(initialCapacity);
  }

  /// Codecs use heap buffers only as scratch space of a fixed size.
  @Override
  protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
    return pool.heapBuffer(initialCapacity, maxCapacity);
  }

  @Override
  public boolean isDirectBufferPooled() {
    return true;
  }

  /// Netty's pooled buffers cannot report that they were freed, so this one wraps their memory.
  private final class ChargedBuffer extends UnpooledDirectByteBuf {
    ChargedBuffer(int maxCapacity) {
      super(ChargingAllocator.this, empty, maxCapacity);
    }

    @Override
    protected CleanableDirectBuffer allocateDirectBuffer(int capacity) {
      account.chargeBuffer((long) capacity + OVERHEAD_BYTES);
      try {
        return new ChargedMemory(pool.directBuffer(capacity, capacity), account);
      } catch (OutOfMemoryError e) {
        account.chargeBuffer(-((long) capacity + OVERHEAD_BYTES));
        throw e;
      }
    }
  }

  private record ChargedMemory(ByteBuf pooled, ByteBuffer buffer, ConnectionAccount account)
      implements CleanableDirectBuffer {
    ChargedMemory(ByteBuf pooled, ConnectionAccount account) {
      this(pooled, pooled.nioBuffer(0, pooled.capacity()), account);
    }

    @Override
    public void clean() {
      pooled.release();
      account.chargeBuffer(-((long) buffer.capacity() + OVERHEAD_BYTES));
    }

    @Override
    public boolean hasMemoryAddress() {
      return pooled.hasMemoryAddress();
    }

    @Override
    public long memoryAddress() {
      return pooled.memoryAddress();
    }
  }
}
