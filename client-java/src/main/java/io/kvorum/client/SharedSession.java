package io.kvorum.client;

import static java.util.Objects.requireNonNull;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.coordination.Session;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/// The session under which a client holds all of its locks, permits, and leaderships. It is opened
/// on first use, and again on the first use after it has been lost. Thread-safe.
final class SharedSession implements ClientRuntime.Resource {
  /// How long closing the client waits for leaders' tasks to exit. The rest of the client's grace
  /// period is left for revoking the lease.
  static final Duration TASK_EXIT_TIMEOUT = Duration.ofSeconds(3);

  private final ClientRuntime runtime;
  private final Duration ttl;
  private final Map<Thread, CompletableFuture<?>> taskExits = new ConcurrentHashMap<>();
  private final Map<DefaultLock.Owner, DefaultLock.Hold> lockHolds = new ConcurrentHashMap<>();
  private @Nullable CompletableFuture<Session> current; // guarded by this; null before first use

  SharedSession(ClientRuntime runtime, Duration ttl) {
    this.runtime = runtime;
    this.ttl = ttl;
  }

  /// The reentrant locks that threads have locked. They outlast a lost session.
  Map<DefaultLock.Owner, DefaultLock.Hold> lockHolds() {
    return lockHolds;
  }

  synchronized boolean isAlive() {
    return current != null && current.isDone() && !isLost(current);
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
      var unused = previous.thenCompose(this::discard);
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
        .thenApply(keepAlive -> {
          Session session = new Session(rpc, keepAlive);
          var unused = keepAlive.lost().thenCompose(reason -> discard(session));
          return session;
        });
  }

  /// The cluster can still have a session that the client has given up, and its keys would block
  /// everyone, including the next session.
  private CompletableFuture<Boolean> discard(Session session) {
    return session.closeWith(() -> runtime.revoke(session.lease(), ttl));
  }

  /// Makes closing the client keep the session until a leader's task has exited, so that the next
  /// leader does not overlap with it.
  ///
  /// @throws ClientException if the client has been closed
  synchronized void delayCloseFor(Thread task, CompletableFuture<?> exited) {
    runtime.checkOpen();
    taskExits.put(task, exited);
    var unused = exited.thenRun(() -> taskExits.remove(task));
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
    taskExits.remove(Thread.currentThread()); // a task that closes the client cannot exit first
    CompletableFuture<Void> exits =
        CompletableFuture.allOf(taskExits.values().toArray(CompletableFuture<?>[]::new));
    Future<?> timer = runtime.rpc().schedule(() -> exits.complete(null), TASK_EXIT_TIMEOUT);
    return exits
        .thenRun(() -> timer.cancel(false))
        .thenCompose(exited -> session)
        .thenCompose(this::discard);
  }
}
