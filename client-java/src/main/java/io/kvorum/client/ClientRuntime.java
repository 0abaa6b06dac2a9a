package io.kvorum.client;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.coordination.DurablePermitTracker;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// What a client shares with all of its views: the connections, the callback executor, and the
/// resources that end when it is closed. Thread-safe.
final class ClientRuntime {
  /// How long [#close] keeps the connections open for the cluster to confirm releases.
  private static final Duration CLOSE_GRACE_PERIOD = Duration.ofSeconds(5);

  private static final Duration THREAD_EXIT_TIMEOUT = Duration.ofSeconds(2);

  /// Something that must end when the client is closed, such as a watch or a lease.
  @FunctionalInterface
  interface Resource {
    /// Ends the resource without blocking or running application code. The [#rpc()] client remains
    /// usable until the returned future completes, or the grace period is over.
    CompletableFuture<?> onClientClose(ClientException reason);
  }

  private final RpcClient rpc;
  private final CallbackExecutor callbacks;
  private final DurablePermitTracker durablePermits;
  private final TtlLeases ttlLeases;
  private final OpenCaches caches;
  private final Set<Resource> resources = new LinkedHashSet<>(); // guarded by itself
  private volatile boolean closed;

  ClientRuntime(RpcClient rpc, CallbackExecutor callbacks) {
    this.rpc = rpc;
    this.callbacks = callbacks;
    this.durablePermits = new DurablePermitTracker(rpc);
    this.ttlLeases = new TtlLeases(rpc.lease());
    this.caches = new OpenCaches(callbacks);
  }

  RpcClient rpc() {
    return rpc;
  }

  /// The executor for everything that can run application code.
  Executor callbacks() {
    return callbacks;
  }

  DurablePermitTracker durablePermits() {
    return durablePermits;
  }

  TtlLeases ttlLeases() {
    return ttlLeases;
  }

  OpenCaches caches() {
    return caches;
  }

  boolean isClosed() {
    return closed;
  }

  /// @throws ClientException if the client has been closed
  void checkOpen() {
    if (closed) {
      throw Failures.closed(Outcome.NOT_APPLIED);
    }
  }

  /// Makes [#close] end `resource`, unless it is unregistered first.
  ///
  /// @throws ClientException if the client has been closed
  void register(Resource resource) {
    synchronized (resources) {
      checkOpen();
      resources.add(resource);
    }
  }

  void unregister(Resource resource) {
    synchronized (resources) {
      resources.remove(resource);
    }
  }

  /// Like [Failures#translate], but attributes a lost connection to [#close] if it was called.
  ClientException translate(Throwable failure) {
    ClientException translated = Failures.translate(failure);
    return closed && translated.reason() == Reason.UNAVAILABLE
        ? Failures.closed(translated.outcome())
        : translated;
  }

  /// Waits for a call of the core, which enforces its own timeout. An interrupt cancels the call.
  ///
  /// @param ifInterrupted the outcome of a canceled call: `UNKNOWN` for a write
  /// @throws ClientException if the call fails or the thread is interrupted
  <T> T await(CompletableFuture<T> call, Outcome ifInterrupted) {
    try {
      return call.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      if (call.cancel(false)) {
        throw Failures.interrupted(ifInterrupted);
      }
      return resultOf(call);
    } catch (ExecutionException e) {
      throw translate(e);
    }
  }

  /// Like [#await(CompletableFuture, Outcome)], but also cancels `future` after `timeout`. If it
  /// completes before the cancellation takes effect, its result is returned rather than lost.
  <T> T await(CompletableFuture<T> future, Duration timeout, Outcome ifCanceled) {
    try {
      return future.get(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      if (future.cancel(false)) {
        throw Failures.interrupted(ifCanceled);
      }
    } catch (TimeoutException e) {
      if (future.cancel(false)) {
        throw new ClientException(Reason.TIMEOUT, ifCanceled, "timed out after " + timeout, null);
      }
    } catch (ExecutionException e) {
      throw translate(e);
    }
    return resultOf(future);
  }

  /// Returns the result of a call that has completed, or throws its translated failure.
  <T> T resultOf(CompletableFuture<T> completed) {
    try {
      return completed.join();
    } catch (CompletionException e) {
      throw translate(e);
    }
  }

  /// Waits up to `timeout` for a release that continues in the background, and ignores its result.
  /// Returns at once in a callback, or if the thread is interrupted.
  static void awaitRelease(CompletableFuture<?> release, Duration timeout) {
    if (CallbackExecutor.inCallback()) {
      return;
    }
    try {
      release.get(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      // The caller cannot act on this, and an unconfirmed lease expires by itself.
    }
  }

  /// Revokes a lease, and retries for as long as the connections are open. Letting it expire is not
  /// enough, because a new Raft leader restarts its TTL.
  ///
  /// @return completes normally when there is nothing left to retry
  CompletableFuture<Boolean> revoke(long leaseId, Duration timeout) {
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    revoke(leaseId, timeout, 0, ended);
    return ended;
  }

  private void revoke(
      long leaseId, Duration timeout, int failures, CompletableFuture<Boolean> ended) {
    var unused =
        rpc.lease()
            .withTimeout(timeout)
            .revoke(leaseId)
            .whenComplete((response, error) -> {
              if (error != null && canRetryRevoke(Failures.translate(error))) {
                rpc.retryLater(failures + 1, () -> revoke(leaseId, timeout, failures + 1, ended));
              } else {
                ended.complete(true);
              }
            });
  }

  private boolean canRetryRevoke(ClientException failure) {
    return Failures.isTransient(failure)
        && failure.reason() != Reason.LEASE_LOST
        && !rpc.isClosed();
  }

  /// Ends the resources, and then closes the connections.
  void close() {
    List<Resource> open;
    synchronized (resources) {
      if (closed) {
        return;
      }
      closed = true;
      open = List.copyOf(resources);
      resources.clear();
    }
    CompletableFuture<?>[] releases =
        open.stream()
            .map(resource -> resource.onClientClose(Failures.closed(Outcome.NOT_APPLIED)))
            .toArray(CompletableFuture<?>[]::new);
    Thread closer =
        new Thread(
            () -> {
              awaitRelease(CompletableFuture.allOf(releases), CLOSE_GRACE_PERIOD);
              rpc.closeAndWait(THREAD_EXIT_TIMEOUT);
            },
            "kvorum-client-close");
    closer.setDaemon(true);
    closer.start();
    if (CallbackExecutor.inCallback()) {
      return;
    }
    // An interrupt is the usual reason to shut down, and the process might exit right afterward.
    boolean wasInterrupted = Thread.interrupted();
    try {
      closer.join(CLOSE_GRACE_PERIOD.multipliedBy(2).toMillis());
    } catch (InterruptedException e) {
      wasInterrupted = true;
    }
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
