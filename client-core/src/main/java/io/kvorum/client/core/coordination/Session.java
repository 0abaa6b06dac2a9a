package io.kvorum.client.core.coordination;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.KeepAlive;
import io.kvorum.client.core.RpcClient;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Acquires locks and campaigns in elections under a single lease, which it keeps alive.
///
/// ```java
/// try (Session session = Session.open(client, Duration.ofSeconds(10)).join();
///     LockHandle lock = session.lock("reports").join()) {
///   archive.write(report, lock.fencingToken());
/// }
/// ```
///
/// If the process dies or cannot reach the cluster for the TTL, the session expires and its locks
/// are released. The session detects this before the cluster does ([KeepAlive]). However, a process
/// can pause between checking [LockHandle#isHeld] and writing, so the protected resource should
/// check the fencing token ([LockHandle#fencingToken]) and reject any token lower than one it has
/// already seen.
///
/// Thread-safe. Each call to [#lock] or [#campaign] takes its own position in the queue, so threads
/// that share a session also exclude each other.
public final class Session implements AutoCloseable {
  private final RpcClient client;
  private final KeepAlive keepAlive;
  private final CoordinationStore coordinationStore;
  private final CompletableFuture<LockLostException> terminated = new CompletableFuture<>();
  private volatile boolean isTerminated;

  // Confined to the store's serial executor.
  private final Map<ByteString, LockHandle> handles = new LinkedHashMap<>();
  private long keySuffix;

  private Session(RpcClient client, KeepAlive keepAlive) {
    this.client = client;
    this.keepAlive = keepAlive;
    this.coordinationStore = new RemoteCoordinationStore(client);
    var unused =
        keepAlive
            .lost()
            .thenAccept(
                cause ->
                    coordinationStore
                        .serialExecutor()
                        .execute(
                            () ->
                                terminate(
                                    new LockLostException("the session has terminated", cause))));
  }

  /// Opens a session.
  ///
  /// @param ttl how long the cluster retains the locks of an unresponsive process
  public static CompletableFuture<Session> open(RpcClient client, Duration ttl) {
    return client
        .lease()
        .grantAndKeepAlive(ttl)
        .thenApply(keepAlive -> new Session(client, keepAlive));
  }

  /// The lease ID. Keys attached to it are deleted when the session terminates.
  public long lease() {
    return keepAlive.id();
  }

  /// Whether this session's locks are currently guaranteed to be valid.
  public boolean isAlive() {
    return !isTerminated && keepAlive.remaining().compareTo(Duration.ZERO) > 0;
  }

  /// Completes with the reason when the session expires or is closed.
  public CompletableFuture<LockLostException> terminated() {
    return terminated.copy();
  }

  /// Acquires a lock. The future completes once the lock is held, or fails with [LockLostException]
  /// if the session terminates first. To stop waiting, cancel the future; `orTimeout` has the same
  /// effect.
  ///
  /// The name must not start with another lock's name followed by a slash, or the two would share a
  /// queue.
  public CompletableFuture<LockHandle> lock(String name) {
    return campaign(name, "");
  }

  /// Campaigns in an election. The future completes when this session becomes the leader. Otherwise
  /// behaves like [#lock].
  ///
  /// @param value the value published to observers ([LeaderObserver]) while leading, such as an
  ///   address
  public CompletableFuture<LockHandle> campaign(String name, String value) {
    return campaign(ByteString.copyFromUtf8(name), ByteString.copyFromUtf8(value));
  }

  /// Like [#campaign(String, String)], for binary names and values. A lock is an election with an
  /// empty value.
  public CompletableFuture<LockHandle> campaign(ByteString name, ByteString value) {
    CompletableFuture<LockHandle> acquired = new CompletableFuture<>();
    coordinationStore.serialExecutor().execute(() -> enqueue(name, value, acquired));
    return acquired;
  }

  private void enqueue(ByteString name, ByteString value, CompletableFuture<LockHandle> acquired) {
    if (isTerminated) {
      dispatch(
          () ->
              acquired.completeExceptionally(new LockLostException("the session has terminated")));
      return;
    }
    ByteString key = QueuedKey.keyForLease(name, lease());
    if (handles.containsKey(key)) {
      keySuffix++;
      key = key.concat(ByteString.copyFromUtf8("-" + keySuffix));
    }
    LockHandle handle = new LockHandle(this, name, key, acquired);
    handles.put(key, handle);
    handle.enqueue(value);
  }

  CoordinationStore store() {
    return coordinationStore;
  }

  /// Unregisters a handle whose key has been permanently deleted, so that the key can be reused.
  void unregister(LockHandle handle) {
    handles.remove(handle.key(), handle);
  }

  /// Runs a task that might call application code.
  void dispatch(Runnable task) {
    client.executor().execute(task);
  }

  private void terminate(LockLostException reason) {
    isTerminated = true;
    keepAlive.close(); // a late response must not renew an abandoned lease
    List.copyOf(handles.values()).forEach(handle -> handle.onSessionTerminated(reason));
    handles.clear();
    dispatch(() -> terminated.complete(reason));
  }

  /// Releases all locks and resigns from all elections held by this session. Blocks until the
  /// cluster confirms the release or the lease expires.
  @Override
  public void close() {
    isTerminated = true;
    coordinationStore
        .serialExecutor()
        .execute(() -> terminate(new LockLostException("the session was closed")));
    long remainingNanos = keepAlive.remaining().toNanos();
    if (remainingNanos > 0) {
      var unused =
          client
              .lease()
              .revoke(lease())
              .handle((response, failure) -> response != null)
              .completeOnTimeout(false, remainingNanos, TimeUnit.NANOSECONDS)
              .join();
    }
  }
}
