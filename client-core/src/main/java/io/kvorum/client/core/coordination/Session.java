package io.kvorum.client.core.coordination;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.KeepAlive;
import io.kvorum.client.core.RpcClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/// Acquires locks, leaderships, and semaphore permits under a single lease, which it keeps alive.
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
/// Thread-safe. Each call takes its own position in the queue, so threads that share a session also
/// exclude each other.
public final class Session implements AutoCloseable {
  private final RpcClient client;
  private final KeepAlive keepAlive;
  private final CoordinationStore coordinationStore;
  private final Map<ByteString, LockHandle> handles = new ConcurrentHashMap<>();
  private final AtomicLong keySuffix = new AtomicLong();
  private final RequestSequencer strayKeys;
  private volatile boolean isTerminated;

  /// Creates a session that takes ownership of a lease.
  public Session(RpcClient client, KeepAlive keepAlive) {
    this.client = client;
    this.keepAlive = keepAlive;
    this.coordinationStore = new RemoteCoordinationStore(client);
    this.strayKeys = new RequestSequencer(coordinationStore);
    keepAlive.onReconnect(() -> coordinationStore.serialExecutor().execute(this::findStrayKeys));
    var unused = keepAlive.lost().thenAccept(this::onLeaseLost);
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
    return !isTerminated && remaining().compareTo(Duration.ZERO) > 0;
  }

  /// How long the lease is guaranteed to last, even if it cannot be renewed again.
  public Duration remaining() {
    return keepAlive.remaining();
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
    return enqueue(Contender.exclusive(name, value)).acquired();
  }

  /// Joins a queue, and returns the position without waiting. The caller must close it.
  public LockHandle enqueue(Contender contender) {
    ByteString leaseKey = QueuedKey.keyForLease(contender.keyParent(), lease());
    LockHandle handle = register(contender, leaseKey);
    coordinationStore
        .serialExecutor()
        .execute(() -> {
          if (isTerminated) {
            unregister(handle);
            handle.onSessionTerminated(new LockLostException("the session has terminated"));
          } else {
            handle.enqueue();
          }
        });
    return handle;
  }

  /// Creates a handle whose key is `leaseKey`, with a suffix if another handle uses that.
  private LockHandle register(Contender contender, ByteString leaseKey) {
    LockHandle handle = new LockHandle(this, contender, leaseKey);
    if (handles.putIfAbsent(leaseKey, handle) != null) {
      ByteString suffix = ByteString.copyFromUtf8("-" + keySuffix.incrementAndGet());
      handle = new LockHandle(this, contender, leaseKey.concat(suffix));
      handles.put(handle.key(), handle);
    }
    return handle;
  }

  /// A restore can bring back the key of a lock that this session has since released. It would
  /// block that lock for as long as the session lasts (decision 38).
  private void findStrayKeys() {
    strayKeys.submit(
        store -> client.lease().timeToLiveWithKeys(lease()),
        response -> response.getKeysList().forEach(this::deleteIfStray),
        error -> {
          var unused = strayKeys.retryIfDenied(error, this::findStrayKeys);
        });
  }

  /// The new handle reserves the key, so that no contender takes it meanwhile.
  private void deleteIfStray(ByteString key) {
    if (key.toStringUtf8().matches("(?s).*/" + Long.toString(lease(), 16) + "(-[0-9]+)?")) {
      LockHandle stray = new LockHandle(this, Contender.exclusive(key, ByteString.EMPTY), key);
      if (handles.putIfAbsent(key, stray) == null) {
        stray.deleteStrayKey();
      }
    }
  }

  boolean isRegistered(LockHandle handle) {
    return handle.equals(handles.get(handle.key()));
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

  void onLeaseLost(Throwable cause) {
    terminateLater(new LockLostException("the session has terminated", cause));
  }

  private void terminateLater(LockLostException reason) {
    isTerminated = true;
    coordinationStore.serialExecutor().execute(() -> terminate(reason));
  }

  private void terminate(LockLostException reason) {
    keepAlive.close(); // a late response must not renew an abandoned lease
    strayKeys.stop();
    List.copyOf(handles.values()).forEach(handle -> handle.onSessionTerminated(reason));
    handles.clear();
  }

  /// Releases all locks and resigns from all elections held by this session. Blocks until the
  /// cluster confirms the release or the lease expires.
  @Override
  public void close() {
    var unused = closeAsync().join();
  }

  /// Like [#close], without blocking. The result is whether the cluster confirmed the release.
  public CompletableFuture<Boolean> closeAsync() {
    return closeWith(this::revokeWhileAlive);
  }

  /// Invalidates all handles, and starts `revocation` before it ends them one by one, which takes a
  /// while if there are many.
  public <T> CompletableFuture<T> closeWith(Supplier<CompletableFuture<T>> revocation) {
    isTerminated = true;
    CompletableFuture<T> revoked = revocation.get();
    terminateLater(new LockLostException("the session was closed"));
    return revoked;
  }

  private CompletableFuture<Boolean> revokeWhileAlive() {
    long remainingNanos = keepAlive.remaining().toNanos();
    if (remainingNanos <= 0) {
      return CompletableFuture.completedFuture(false);
    }
    return client
        .lease()
        .revoke(lease())
        .handle((response, failure) -> response != null)
        .completeOnTimeout(false, remainingNanos, TimeUnit.NANOSECONDS);
  }
}
