package io.kvorum.server.lifecycle;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Holds a server's current [ServerState], and logs its changes. Thread-safe.
public final class Lifecycle {
  private static final Logger log = LoggerFactory.getLogger(Lifecycle.class);

  private final AtomicReference<ServerState> state = new AtomicReference<>(ServerState.initial());

  public ServerState state() {
    return state.get();
  }

  /// Applies an event, and returns the resulting state.
  @CanIgnoreReturnValue
  public ServerState on(LifecycleEvent event) {
    ServerState previous = state.getAndUpdate(current -> current.next(event));
    ServerState next = previous.next(event);
    if (next.getClass() != previous.getClass()) {
      log.atInfo().addKeyValue("state", next.name()).log("server state changed");
    }
    return next;
  }
}
