package io.kvorum.client;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.core.Connectivity;
import java.lang.System.Logger.Level;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// Delivers the changes of the connection state to one listener, in order, on the callback
/// executor.
final class ConnectionStateSubscription implements Subscription {
  private static final System.Logger log = System.getLogger(ConnectionState.class.getName());

  private final Consumer<ConnectionState> listener;
  private final Executor callbacks;
  private final Termination termination;

  /// Accessed only by [#enqueue], which the core calls serially.
  private CompletableFuture<?> lastDelivery = CompletableFuture.completedFuture(null);

  private ConnectionStateSubscription(Consumer<ConnectionState> listener, Executor callbacks) {
    this.listener = listener;
    this.callbacks = callbacks;
    this.termination = new Termination(callbacks);
  }

  static Subscription start(ClientRuntime runtime, Consumer<ConnectionState> listener) {
    var subscription = new ConnectionStateSubscription(listener, runtime.callbacks());
    Connectivity connectivity = runtime.rpc().connectivity();
    Consumer<Connectivity.State> enqueue = subscription::enqueue;
    connectivity.addListener(enqueue);
    subscription.termination.onEnd(failure -> connectivity.removeListener(enqueue));
    return subscription;
  }

  static ConnectionState convert(Connectivity.State state) {
    return switch (state) {
      case CONNECTING -> ConnectionState.CONNECTING;
      case CONNECTED -> ConnectionState.CONNECTED;
      case DISCONNECTED -> ConnectionState.DISCONNECTED;
      case CLOSED -> ConnectionState.CLOSED;
    };
  }

  private void enqueue(Connectivity.State state) {
    lastDelivery = lastDelivery.thenRunAsync(() -> deliver(convert(state)), callbacks);
  }

  private void deliver(ConnectionState state) {
    if (termination.hasEnded()) {
      return;
    }
    try {
      listener.accept(state);
    } catch (Throwable e) { // an Error, too, must not stop the delivery
      log.log(Level.WARNING, "a connection state listener threw an exception", e);
    }
    if (state == ConnectionState.CLOSED) {
      termination.end(Failures.closed(Outcome.NOT_APPLIED));
    }
  }

  @Override
  public CompletionStage<Void> done() {
    return termination.done();
  }

  @Override
  public void close() {
    termination.end(null);
  }
}
