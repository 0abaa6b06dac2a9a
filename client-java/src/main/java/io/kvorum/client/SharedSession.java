package io.kvorum.client;

import static java.util.Objects.requireNonNull;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.coordination.Session;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// The session under which a client holds all of its locks, permits, and leaderships. It is opened
/// on first use, and again on the first use after it has been lost. Thread-safe.
final class SharedSession implements ClientRuntime.Resource {
  private final ClientRuntime runtime;
  private final Duration ttl;
  private @Nullable CompletableFuture<Session> current; // guarded by this; null before first use

  SharedSession(ClientRuntime runtime, Duration ttl) {
    this.runtime = runtime;
    this.ttl = ttl;
  }

  /// Returns the session, waiting up to `timeout` for it to open.
  Session get(Duration timeout) {
    CompletableFuture<Session> previous;
    CompletableFuture<Session> session;
    boolean isOpener;
    synchronized (this) {
      runtime.register(this);
      previous = current;
      isOpener = previous == null || isLost(previous);
      session = isOpener ? open(timeout) : requireNonNull(previous);
      current = session;
    }
    if (!isOpener) {
      return runtime.await(session.copy(), timeout, Outcome.NOT_APPLIED);
    }
    if (previous != null) {
      // A late keep-alive response must not revive a session that nobody would close.
      var unused = previous.thenCompose(Session::closeAsync);
    }
    // The opener lets the call itself time out, because its failure names the cause.
    return runtime.await(session.copy(), Outcome.NOT_APPLIED);
  }

  private static boolean isLost(CompletableFuture<Session> session) {
    return session.isDone() && (session.isCompletedExceptionally() || !session.join().isAlive());
  }

  private CompletableFuture<Session> open(Duration timeout) {
    RpcClient rpc = runtime.rpc();
    return rpc.lease()
        .withTimeout(timeout)
        .grantAndKeepAlive(ttl)
        .thenApply(keepAlive -> new Session(rpc, keepAlive));
  }

  @Override
  public CompletableFuture<?> onClientClose(ClientException reason) {
    CompletableFuture<Session> session;
    synchronized (this) {
      session = current;
    }
    if (session == null) {
      return CompletableFuture.completedFuture(null);
    }
    session.completeExceptionally(reason); // if it is still opening, it has no keys to release
    return session.thenCompose(Session::closeAsync);
  }
}
