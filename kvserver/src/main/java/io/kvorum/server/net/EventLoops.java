package io.kvorum.server.net;

import java.util.concurrent.Executor;

/// The event loops of client connections, as a request handler sees them.
///
/// A handler runs on the event loop of its connection. It remembers [#current()] and has its answer
/// delivered there, so only one thread ever uses a connection. Calls that do not come over the
/// network (in-process tests, an embedded client) use `() -> Runnable::run`.
@FunctionalInterface
public interface EventLoops {

  /// Returns the event loop of the calling thread. It fails on every other thread, because an
  /// answer delivered to the wrong loop would race with its connection.
  Executor current();

  /// Like [#current()], but other requests do not wait behind its tasks.
  default Executor currentForWrites() {
    return current();
  }

  /// Like [#current()], but its tasks do not wait behind those of other requests.
  default Executor currentForLiveness() {
    return current();
  }
}
