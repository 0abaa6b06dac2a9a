package io.kvorum.server.transport.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.server.admission.ConnectionAccount;
import io.kvorum.server.admission.ConnectionActivity;
import io.kvorum.server.admission.MemoryLedger;
import io.kvorum.server.admission.Refusals;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.SocketChannelConfig;
import io.netty.util.AttributeKey;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Admits new connections. Each gets a share of its event loop, a deadline for its first request,
/// and an account in the [MemoryLedger], which is charged for its buffers and can evict it.
///
/// Each event loop admits its own connections, but the bookkeeping is shared.
public final class ConnectionAdmitter {
  private static final AttributeKey<ConnectionAccount> ACCOUNT = AttributeKey.valueOf("account");

  /// The clients of a Unix socket have no address of their own.
  private static final String UNIX_ADDRESS = "unix";

  private final MemoryLedger ledger;
  private final Duration prefaceTimeout;
  private final Consumer<Channel> hook;
  private final ChannelGroup openChannels = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

  @SuppressWarnings("HashCollisions") // event loops are hashed by identity
  private final Map<EventLoop, ReadScheduler> schedulers = new ConcurrentHashMap<>();

  private final Object lock = new Object();
  private volatile boolean isAborted;

  /// Connections that have not yet sent valid data.
  @GuardedBy("lock")
  private final Map<Channel, PendingState> pending = new HashMap<>();

  /// The same connections by client address, oldest first.
  @GuardedBy("lock")
  private final Map<String, SequencedSet<Channel>> pendingByAddress = new HashMap<>();

  private record PendingState(String address, Future<?> deadline) {}

  public ConnectionAdmitter(MemoryLedger ledger, Duration prefaceTimeout, Consumer<Channel> hook) {
    this.ledger = ledger;
    this.prefaceTimeout = prefaceTimeout;
    this.hook = hook;
  }

  /// Returns the account of an admitted connection.
  public static ConnectionAccount getAccount(Channel channel) {
    return channel.attr(ACCOUNT).get();
  }

  /// Admits a new connection. Called on its event loop. The client must send a complete HTTP/1
  /// request head, or the HTTP/2 preface and SETTINGS frame, before a deadline. If too many
  /// connections are pending, closes the oldest one from the address with the most pending
  /// connections.
  public void admit(Channel channel) {
    EventLoop loop = channel.eventLoop();
    ConnectionActivity activity =
        channel.remoteAddress() instanceof InetSocketAddress remote
            ? new ConnectionActivity(
                NetUtil.toAddressString(remote.getAddress()),
                NetUtil.toSocketAddressString(remote),
                loop,
                System::nanoTime)
            : new ConnectionActivity(UNIX_ADDRESS, UNIX_ADDRESS, loop, System::nanoTime);
    Runnable abort = () -> LingeringCloseHandler.closeNow(channel);
    ConnectionAccount account = ledger.open(activity, () -> loop.execute(abort));
    channel.attr(ACCOUNT).set(account);
    channel.config().setAllocator(new AccountingAllocator(channel, account));
    channel.pipeline().addFirst(new LingeringCloseHandler());
    schedulers
        .computeIfAbsent(loop, key -> new ReadScheduler(loop, System::nanoTime))
        .register(channel, account);
    openChannels.add(channel);
    Future<?> deadline =
        loop.schedule(
            () -> refuse(channel, Refusals.Reason.STALLED),
            prefaceTimeout.toNanos(),
            TimeUnit.NANOSECONDS);
    Optional<Channel> evicted = addPending(channel, new PendingState(activity.host(), deadline));
    channel
        .closeFuture()
        .addListener(future -> {
          clearPending(channel);
          account.close();
        });
    hook.accept(channel);
    evicted.ifPresent(oldest -> refuse(oldest, Refusals.Reason.CONNECTIONS));
    if (isAborted) {
      loop.execute(() -> reset(channel));
    }
  }

  /// Closes an admitted connection, and records why. Thread-safe.
  public static void refuse(Channel channel, Refusals.Reason reason) {
    getAccount(channel).recordRefusal(reason);
    LingeringCloseHandler.closeNow(channel);
  }

  /// Closes a client connection with a TCP reset, discarding any unsent data. Thread-safe.
  public static void reset(Channel channel) {
    if (!channel.eventLoop().inEventLoop()) {
      channel.eventLoop().execute(() -> reset(channel));
    } else if (channel.isOpen()) {
      if (channel.config() instanceof SocketChannelConfig tcp) {
        tcp.setSoLinger(0);
      }
      LingeringCloseHandler.closeNow(channel);
    }
  }

  /// Resets all open connections, and any that are admitted later.
  public void abort() {
    isAborted = true;
    openChannels.forEach(ConnectionAdmitter::reset);
  }

  private Optional<Channel> addPending(Channel channel, PendingState state) {
    synchronized (lock) {
      pending.put(channel, state);
      pendingByAddress.computeIfAbsent(state.address(), key -> new LinkedHashSet<>()).add(channel);
      if (pending.size() <= PortLimits.MAX_PENDING_CONNECTIONS) {
        return Optional.empty();
      }
      Channel oldest =
          Collections.max(pendingByAddress.values(), Comparator.comparingInt(SequencedSet::size))
              .getFirst();
      clearPending(oldest);
      return Optional.of(oldest);
    }
  }

  /// Removes a connection from the pending set, because it has sent valid data or closed.
  public void clearPending(Channel channel) {
    synchronized (lock) {
      PendingState state = pending.remove(channel);
      if (state != null) {
        state.deadline().cancel(false);
        pendingByAddress.computeIfPresent(
            state.address(),
            (key, channels) -> channels.remove(channel) && channels.isEmpty() ? null : channels);
      }
    }
  }

  /// Returns all open connections across all protocols.
  public ChannelGroup openChannels() {
    return openChannels;
  }
}
