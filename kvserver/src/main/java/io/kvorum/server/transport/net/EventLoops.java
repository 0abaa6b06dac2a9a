package io.kvorum.server.transport.net;

import java.util.concurrent.Executor;

/// Gives request handlers access to the event loops of client connections.
///
/// A handler runs on its connection's event loop. It captures [#current()] and has its response
/// delivered there, so that a connection is only ever accessed by one thread. Calls that bypass the
/// network (in-process tests, embedded clients) use `() -> Runnable::run`.
@FunctionalInterface
public interface EventLoops {

  /// Returns the calling thread's event loop. Fails on any other thread, because a response
  /// delivered to the wrong loop would race with its connection.
  Executor current();

  /// Like [#current()], but for write results, which must not delay other requests.
  default Executor currentForWrites() {
    return current();
  }

  /// Like [#current()], but for keep-alives, which must not be delayed by other requests.
  default Executor currentForLiveness() {
    return current();
  }
}
