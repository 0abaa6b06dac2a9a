package io.kvorum.client;

import com.google.protobuf.ByteString;
import io.grpc.SynchronizationContext;
import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.KeepAlive;
import io.kvorum.client.core.KeyRange;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.Txn;
import io.kvorum.client.core.WatchObserver;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.client.core.Watcher;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.mvcc.Event;
import java.lang.System.Logger.Level;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Keeps a key in existence. An attempt watches the key, grants the lease, and puts the key. Any
/// failure, the key's deletion, or the loss of the lease leads to another attempt.
///
/// All attempts use one lease ID, which the client chooses. That makes each step idempotent, so an
/// unknown outcome needs no special care. It also lets a single revocation both delete the key and
/// fence off a put that is still in flight.
///
/// State is confined to `serial`, which borrows the core's threads.
final class Registration implements Subscription, ClientRuntime.Resource {
  private static final System.Logger log = System.getLogger(Registration.class.getName());

  private final ClientRuntime runtime;
  private final long leaseId = new SecureRandom().nextLong(1, Long.MAX_VALUE);
  private final Put put;
  private final Fence fence;
  private final Duration ttl;
  private final Duration timeout;
  private final Termination termination;
  private final Executor serial;
  private final CompletableFuture<Boolean> registered = new CompletableFuture<>();
  private final CompletableFuture<Boolean> revoked = new CompletableFuture<>();

  /// The current attempt, which remains current after it has succeeded.
  private @Nullable Attempt current;

  /// Outlives its attempt, so that the lease does not expire while a retry is failing.
  private @Nullable KeepAlive keepAlive;

  private volatile @Nullable ClientException lastFailure;

  Registration(ClientRuntime runtime, Put put, Fence fence, Duration ttl, Duration timeout) {
    this.runtime = runtime;
    this.put = put.lease(leaseId);
    this.fence = fence;
    this.ttl =
        Duration.ofSeconds(Durations.requirePositive(ttl, "ttl").minusNanos(1).toSeconds() + 1);
    this.timeout = timeout;
    this.termination = new Termination(runtime.callbacks());
    this.serial = new SynchronizationContext((thread, bug) -> fail(Failures.translate(bug)));
  }

  /// Starts the registration, and waits until the key exists.
  Subscription start() {
    runtime.register(this);
    termination.onEnd(failure -> serial.execute(this::stop));
    serial.execute(() -> attempt(0));
    try {
      runtime.await(registered, timeout, Outcome.UNKNOWN);
    } catch (ClientException e) {
      termination.end(null);
      throw Failures.explainTimeout(e, Optional.ofNullable(lastFailure));
    }
    return this;
  }

  private ByteString key() {
    return put.request().getKey();
  }

  /// The first write takes the key over, typically from an earlier run of the process. Later ones
  /// only fill a gap, so that a process that resumes after a pause does not displace its successor.
  private Txn write() {
    Guard absent = Guard.createRevision(KeyRange.key(key()), CompareResult.EQUAL, 0);
    return fence.around(registered.isDone() ? Txn.when(absent).then(put) : put);
  }

  private void attempt(int failures) {
    if (!termination.hasEnded()) {
      current = new Attempt(failures);
      current.watchKey();
    }
  }

  private void fail(ClientException failure) {
    if (termination.end(failure)
        && !registered.completeExceptionally(failure)
        && failure.reason() != Reason.CLOSED) {
      log.log(Level.WARNING, "the registration of " + key().toStringUtf8() + " has ended", failure);
    }
  }

  private void stop() {
    if (current != null) {
      current.abandon();
    }
    if (keepAlive != null) {
      keepAlive.close();
    }
    revoke(0);
  }

  /// Retries for as long as the client is open, because a new leader restarts the lease's TTL.
  private void revoke(int failures) {
    var unused =
        runtime
            .rpc()
            .lease()
            .withTimeout(timeout)
            .revoke(leaseId)
            .whenComplete(
                (response, error) -> {
                  if (error != null && canRetryRevoke(Failures.translate(error))) {
                    runtime.rpc().retryLater(failures + 1, () -> revoke(failures + 1));
                  } else {
                    runtime.unregister(this);
                    revoked.complete(true);
                  }
                });
  }

  private boolean canRetryRevoke(ClientException failure) {
    return Failures.isTransient(failure)
        && failure.reason() != Reason.LEASE_LOST
        && !runtime.rpc().isClosed();
  }

  @Override
  public CompletableFuture<?> onClientClose(ClientException reason) {
    fail(reason);
    return revoked;
  }

  @Override
  public CompletionStage<Void> done() {
    return termination.done();
  }

  @Override
  public void close() {
    termination.end(null);
    ClientRuntime.awaitRelease(revoked, timeout);
  }

  private final class Attempt implements WatchObserver {
    private int failures;
    private @Nullable Watcher watcher;
    private boolean abandoned;

    Attempt(int failures) {
      this.failures = failures;
    }

    void watchKey() {
      WatchSpec deletions = WatchSpec.of(KeyRange.key(key())).withoutPuts();
      watcher = runtime.rpc().watch().watch(deletions, this, serial);
      then(watcher.created(), revision -> grantLease());
    }

    private void grantLease() {
      then(
          runtime
              .rpc()
              .lease()
              .withTimeout(timeout)
              .grant(leaseId, ttl)
              .thenApply(granted -> true)
              .exceptionallyCompose(
                  error ->
                      Failures.isLeaseExists(error)
                          ? CompletableFuture.completedFuture(false)
                          : CompletableFuture.failedFuture(error)),
          granted -> putKey());
    }

    private void putKey() {
      keepAlive = runtime.rpc().lease().keepAlive(leaseId, ttl); // replaces the previous one
      then(keepAlive.lost(), this::onError);
      then(
          runtime.rpc().kv().withTimeout(timeout).txn(write()).thenApply(Fence::unwrap),
          response -> {
            failures = 0;
            lastFailure = null;
            registered.complete(true);
          });
    }

    private <T> void then(CompletableFuture<T> step, Consumer<T> next) {
      var unused =
          step.whenComplete(
              (result, error) ->
                  serial.execute(
                      () -> {
                        if (error != null) {
                          onFailure(runtime.translate(error));
                        } else if (!abandoned && !termination.hasEnded()) {
                          next.accept(result);
                        }
                      }));
    }

    @Override
    public void onEvents(List<Event> deletions) {
      retry();
    }

    @Override
    public void onDisconnect(RpcException cause) {
      lastFailure = runtime.translate(cause);
    }

    @Override
    public void onError(RpcException reason) {
      onFailure(runtime.translate(reason));
    }

    /// Once the key has existed, even a rejection is retried: nobody is waiting for the error, and
    /// an operator can fix its cause.
    private void onFailure(ClientException failure) {
      if (abandoned) {
        return;
      }
      if (failure.reason() == Reason.PERMIT_LOST
          || !(registered.isDone() || Failures.isTransient(failure))) {
        fail(failure);
        return;
      }
      if (failures == 1) { // one failure is routine, and further ones would flood the log
        log.log(Level.WARNING, "cannot register " + key().toStringUtf8() + "; retrying", failure);
      }
      lastFailure = failure;
      retry();
    }

    private void retry() {
      if (!abandoned) {
        abandon();
        runtime.rpc().retryLater(failures + 1, () -> serial.execute(() -> attempt(failures + 1)));
      }
    }

    void abandon() {
      abandoned = true;
      if (watcher != null) {
        watcher.close();
      }
    }
  }
}
