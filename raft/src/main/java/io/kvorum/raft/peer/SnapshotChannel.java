package io.kvorum.raft.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.snapshot.SnapshotConnection;
import io.kvorum.raft.snapshot.SnapshotMessage;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.epoll.EpollChannelOption;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// A blocking [SnapshotConnection] over a Netty channel, placed after a [FrameDecoder]. It applies
/// backpressure in both directions: it reads from the socket only when the caller requests a frame
/// and few are buffered, and it limits the outbound bytes in flight.
///
/// One thread sends and receives while the event loop services the queues. Any thread can close it.
final class SnapshotChannel extends ChannelInboundHandlerAdapter implements SnapshotConnection {
  /// How much can be waiting for the kernel while the sender reads the next chunk.
  private static final int MAX_OUTGOING_BYTES = 512 << 10;

  /// The socket is read ahead while fewer than this many frames are buffered.
  private static final int READ_AHEAD_FRAMES = 2;

  /// The connection is silent while the receiver verifies the files. Load balancers and NAT
  /// gateways forget one after a few minutes, long before the kernel's default of two hours. Epoll
  /// only.
  private static final int KEEPALIVE_SECONDS = 30;

  private final Channel channel;
  private final MemberId peer;
  private final PeerLimits limits;
  private final PeerListener listener;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition stateChanged = lock.newCondition();

  // Holds at most READ_AHEAD_FRAMES frames, plus those from one more socket read.
  @GuardedBy("lock")
  private final Queue<byte[]> frames = new ArrayDeque<>();

  @GuardedBy("lock")
  private long outgoingBytes;

  @GuardedBy("lock")
  private @Nullable String closeReason;

  /// @param listener notified of bytes sent and received
  SnapshotChannel(Channel channel, MemberId peer, PeerLimits limits, PeerListener listener) {
    this.channel = channel;
    this.peer = peer;
    this.limits = limits;
    this.listener = listener;
    channel.config().setAutoRead(false);
    try {
      channel.config().setOption(EpollChannelOption.TCP_KEEPIDLE, KEEPALIVE_SECONDS);
    } catch (ChannelException ignored) {
      // The connection has been closed, which this handler is about to learn.
    }
  }

  boolean isTls() {
    return PeerSockets.isTls(channel);
  }

  @Override
  public void send(SnapshotMessage message) throws IOException {
    ByteBuf frame;
    try {
      frame = SnapshotCodec.encode(message, channel.alloc());
    } catch (OutOfMemoryError e) {
      throw new IOException("failed to allocate a buffer", e);
    }
    int bytes = frame.readableBytes(); // write() takes ownership of the frame
    write(frame);
    listener.onBytesSent(peer, bytes);
  }

  /// Sends a length-prefixed frame, blocking while too many bytes are in flight.
  void write(ByteBuf frame) throws IOException {
    int bytes = frame.readableBytes();
    lock.lock();
    try {
      long nanos = limits.snapshotIdleTimeout().toNanos();
      checkUsable(nanos, "has stopped reading");
      while (outgoingBytes >= MAX_OUTGOING_BYTES) {
        nanos = stateChanged.awaitNanos(nanos);
        checkUsable(nanos, "has stopped reading");
      }
      outgoingBytes += bytes;
    } catch (InterruptedException e) {
      frame.release();
      throw interrupted(e);
    } catch (IOException e) {
      frame.release();
      throw e;
    } finally {
      lock.unlock();
    }
    channel
        .writeAndFlush(frame)
        .addListener((ChannelFuture future) -> onWriteComplete(bytes, future));
  }

  private void onWriteComplete(int bytes, ChannelFuture future) {
    lock.lock();
    try {
      outgoingBytes -= bytes;
      stateChanged.signalAll();
    } finally {
      lock.unlock();
    }
    if (!future.isSuccess()) {
      closeWithReason(PeerSockets.describe(future.cause()));
    }
  }

  @Override
  public SnapshotMessage receive() throws IOException {
    byte[] frame = read(limits.snapshotIdleTimeout());
    listener.onBytesReceived(peer, FrameDecoder.LENGTH_BYTES + frame.length);
    return SnapshotCodec.decode(frame);
  }

  /// Waits for the next frame. Frames received before the connection closed can still be read.
  byte[] read(Duration timeout) throws IOException {
    if (canReadAhead()) {
      channel.read(); // FrameDecoder keeps reading until a frame is complete
    }
    lock.lock();
    try {
      long nanos = timeout.toNanos();
      while (frames.isEmpty()) {
        checkUsable(nanos, "has stopped sending");
        nanos = stateChanged.awaitNanos(nanos);
      }
      return frames.remove();
    } catch (InterruptedException e) {
      throw interrupted(e);
    } finally {
      lock.unlock();
    }
  }

  private boolean canReadAhead() {
    lock.lock();
    try {
      return frames.size() < READ_AHEAD_FRAMES;
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private void checkUsable(long nanosLeft, String timeoutMessage) throws IOException {
    if (closeReason != null) {
      throw new IOException("connection closed: " + closeReason);
    }
    if (nanosLeft <= 0) {
      throw new SocketTimeoutException("the peer " + timeoutMessage);
    }
  }

  private static IOException interrupted(InterruptedException cause) {
    Thread.currentThread().interrupt();
    return (IOException) new InterruptedIOException().initCause(cause);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof byte[] frame) {
      lock.lock();
      try {
        frames.add(frame);
        stateChanged.signalAll();
      } finally {
        lock.unlock();
      }
    } else if (message instanceof FrameDecoder.BadFrame badFrame) {
      closeWithReason(badFrame.reason());
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    closeWithReason("channel inactive");
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    closeWithReason(PeerSockets.describe(cause));
  }

  /// Closes the connection after any pending writes. Does not block.
  @Override
  public void close() {
    closeWithReason("closed locally");
  }

  private void closeWithReason(String reason) {
    lock.lock();
    try {
      if (closeReason == null) {
        closeReason = reason;
      }
      stateChanged.signalAll();
    } finally {
      lock.unlock();
    }
    var unused = channel.close();
  }
}
