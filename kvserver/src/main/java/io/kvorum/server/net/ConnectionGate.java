package io.kvorum.server.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.server.admission.ClientBudget;
import io.kvorum.server.admission.ConnectionAccount;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.AttributeKey;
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

/// Admits new connections. Each gets a share of its event loop, a deadline for its first request,
/// and an account in the [ClientBudget], which is charged for its buffers and can evict it.
///
/// Each event loop admits its own connections, but the bookkeeping is shared.
final class ConnectionGate {
  private static final AttributeKey<ConnectionAccount> ACCOUNT = AttributeKey.valueOf("account");

  private final ClientBudget budget;
  private final Duration greeting;
  private final ChannelGroup open = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
  private final Map<EventLoop, ReadScheduler> schedulers = new ConcurrentHashMap<>();
  private final Object lock = new Object();

  /// Connections that have not yet sent valid data.
  @GuardedBy("lock")
  private final Map<Channel, Silent> silent = new HashMap<>();

  /// The same connections by client address, oldest first.
  @GuardedBy("lock")
  private final Map<String, SequencedSet<Channel>> silentByAddress = new HashMap<>();

  private record Silent(String address, Future<?> deadline) {}

  ConnectionGate(ClientBudget budget, Duration greeting) {
    this.budget = budget;
    this.greeting = greeting;
  }

  /// Returns the account of an admitted connection.
  static ConnectionAccount accountOf(Channel channel) {
    return channel.attr(ACCOUNT).get();
  }

  /// Admits a new connection. Called on its event loop. The client must send a complete HTTP/1
  /// request head, or the HTTP/2 preface and SETTINGS frame, before a deadline. If too many
  /// connections are pending, the oldest one from the address with the most is closed.
  void admit(Channel channel) {
    EventLoop loop = channel.eventLoop();
    String address =
        channel.remoteAddress() instanceof InetSocketAddress remote
            ? remote.getAddress().getHostAddress()
            : "unix";
    Runnable cut = () -> Farewell.cut(channel);
    ConnectionAccount account = budget.open(address, () -> loop.execute(cut));
    channel.attr(ACCOUNT).set(account);
    channel.config().setAllocator(new ChargingAllocator(channel, account));
    channel.pipeline().addFirst(new Farewell());
    schedulers
        .computeIfAbsent(loop, key -> new ReadScheduler(loop, System::nanoTime))
        .register(channel, account);
    open.add(channel);
    Future<?> deadline = loop.schedule(cut, greeting.toNanos(), TimeUnit.NANOSECONDS);
    Optional<Channel> surplus = addSilent(channel, new Silent(address, deadline));
    channel
        .closeFuture()
        .addListener(
            future -> {
              spoke(channel);
              account.close();
            });
    surplus.ifPresent(Farewell::cut);
  }

  private Optional<Channel> addSilent(Channel channel, Silent state) {
    synchronized (lock) {
      silent.put(channel, state);
      silentByAddress.computeIfAbsent(state.address(), key -> new LinkedHashSet<>()).add(channel);
      if (silent.size() <= PortLimits.MAX_SILENT_CONNECTIONS) {
        return Optional.empty();
      }
      Channel oldest =
          Collections.max(silentByAddress.values(), Comparator.comparingInt(SequencedSet::size))
              .getFirst();
      spoke(oldest);
      return Optional.of(oldest);
    }
  }

  /// Removes a connection from the pending set, because it has sent valid data or closed.
  void spoke(Channel channel) {
    synchronized (lock) {
      Silent state = silent.remove(channel);
      if (state != null) {
        state.deadline().cancel(false);
        silentByAddress.computeIfPresent(
            state.address(), (key, all) -> all.remove(channel) && all.isEmpty() ? null : all);
      }
    }
  }

  /// Returns all open connections across all protocols.
  ChannelGroup open() {
    return open;
  }
}
