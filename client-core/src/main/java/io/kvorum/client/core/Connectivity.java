package io.kvorum.client.core;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/// Publishes whether a client can reach any member. It notices a lost connection only if the client
/// [balances its load][RpcClient.Builder#balanceLoad]. Thread-safe.
public final class Connectivity {
  /// The state of a client's connections as a whole.
  public enum State {
    CONNECTING,
    CONNECTED,
    DISCONNECTED,
    CLOSED
  }

  private final Executor syncContext = ClientContext.newSyncContext();
  private final UnaryOperator<State> transition;

  // Written only in `syncContext`.
  private final List<Consumer<State>> listeners = new ArrayList<>();
  private volatile State published = State.CONNECTING;

  /// @param transition computes the current state from the previous one
  Connectivity(UnaryOperator<State> transition) {
    this.transition = transition;
  }

  public State state() {
    return transition.apply(published);
  }

  /// Calls `listener` with the current state, and then with every change. The calls are serial, and
  /// can run on an I/O thread, so they must not block.
  public void addListener(Consumer<State> listener) {
    syncContext.execute(() -> {
      listeners.add(listener);
      listener.accept(published);
    });
  }

  public void removeListener(Consumer<State> listener) {
    syncContext.execute(() -> listeners.remove(listener));
  }

  /// Notifies the listeners if the state has changed.
  void update() {
    syncContext.execute(() -> {
      State next = state();
      if (next != published) {
        published = next;
        listeners.forEach(listener -> listener.accept(next));
      }
    });
  }
}
