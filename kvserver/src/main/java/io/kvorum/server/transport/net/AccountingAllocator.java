package io.kvorum.server.transport.net;

import io.kvorum.server.admission.ConnectionAccount;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledDirectByteBuf;
import io.netty.channel.Channel;
import io.netty.util.internal.CleanableDirectBuffer;
import java.nio.ByteBuffer;

/// A per-connection buffer allocator. Charges each direct buffer to the connection's account before
/// allocating it from Netty's pool, and refunds it on release.
///
/// Every layer allocates through it: the socket, TLS, the HTTP codecs, gRPC and the JSON gateway.
/// The accounting is therefore accurate no matter which layer retains a buffer or a slice of it.
/// Only the pieces of responses account for themselves.
///
/// Thread-safe.
final class AccountingAllocator extends AbstractByteBufAllocator {
  /// The heap overhead of a queued buffer, which dominates for small responses.
  private static final int OVERHEAD_BYTES = 384;

  /// The maximum HTTP/2 frame header size, including the pad length and priority fields.
  private static final int FRAME_HEADER_BYTES = 15;

  private final ByteBufAllocator pool = ByteBufAllocator.DEFAULT;
  private final ByteBuffer empty = Unpooled.EMPTY_BUFFER.nioBuffer();
  private final Channel channel;
  private final ConnectionAccount account;

  AccountingAllocator(Channel channel, ConnectionAccount account) {
    super(true);
    this.channel = channel;
    this.account = account;
  }

  /// The HTTP/2 codec uses this overload for response headers. See [#buffer(int)].
  @Override
  public ByteBuf buffer() {
    return channel.isWritable() ? pool.directBuffer() : super.buffer();
  }

  /// Most buffers hold headers, which go straight to the socket. They only accumulate once the
  /// channel is unwritable, so until then they are not worth charging.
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

  /// Codecs use heap buffers only as fixed-size scratch space.
  @Override
  protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
    return pool.heapBuffer(initialCapacity, maxCapacity);
  }

  @Override
  public boolean isDirectBufferPooled() {
    return true;
  }

  /// Netty's pooled buffers have no release hook, so this buffer wraps their memory.
  private final class ChargedBuffer extends UnpooledDirectByteBuf {
    ChargedBuffer(int maxCapacity) {
      super(AccountingAllocator.this, empty, maxCapacity);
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
