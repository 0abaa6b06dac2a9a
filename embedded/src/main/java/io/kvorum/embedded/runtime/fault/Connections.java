package io.kvorum.embedded.runtime.fault;

import io.netty.channel.Channel;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/// A set of open connections, from which each is removed when it closes. Thread-safe.
final class Connections {
  private final Set<Channel> channels = ConcurrentHashMap.newKeySet();

  void add(Channel channel) {
    channels.add(channel);
    channel.closeFuture().addListener(future -> channels.remove(channel));
  }

  /// Runs `action` for each open connection on its event loop, and waits for it.
  void forEach(Consumer<Channel> action) {
    for (Channel channel : channels) {
      Runnable task =
          () -> {
            if (channel.isOpen()) {
              action.accept(channel);
            }
          };
      try {
        channel.eventLoop().submit(task).syncUninterruptibly();
      } catch (RejectedExecutionException ignored) {
        // The member has stopped, which closed the connection.
      }
    }
  }
}
