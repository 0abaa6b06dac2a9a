package io.kvorum.client;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.grpc.SynchronizationContext;
import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.ClientWatcher;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.KeepAlive;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.Txn;
import io.kvorum.client.core.WatchObserver;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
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
/// failure, a new value, the key's deletion or detachment, a reconnect, or the loss of the lease
/// leads to another attempt.
///
/// All attempts use one lease ID, which the client chooses. That makes each step idempotent, so an
/// unknown outcome needs no special care. It also lets a single revocation both delete the key and
/// fence off a put that is still in flight.
///
/// State is confined to `serial`, which borrows the core's threads.
final class DefaultRegistration<V> implements Registration<V>, ClientRuntime.Resource {
  private static final System.Logger log = System.getLogger(Registration.class.getName());
  private static final long NO_LEASE = 0;

  /// A value from `register` or `update` that has not been written yet.
  private record Update(ByteString value, CompletableFuture<Boolean> written) {
    /// Ends with the result of the update that has superseded this one.
    void complete(@Nullable Throwable failure) {
      if (failure == null) {
        written.complete(true);
      } else {
        written.completeExceptionally(
            Failures.withOutcome(Failures.translate(failure), Outcome.UNKNOWN));
      }
    }
  }

  private final ClientRuntime runtime;
  private final StoreWriter<?, V> writer;
  private final long leaseId = new SecureRandom().nextLong(1, Long.MAX_VALUE);
  private final ByteString key;
  private final Duration ttl;
  private final Duration timeout;
  private final Termination termination;
  private final Executor serial;
  private final CompletableFuture<Boolean> revoked = new CompletableFuture<>();

  private @Nullable Update pending;

  /// The last version of the key that was this registration's. Null until it has been written.
  private @Nullable KeyValue owned;

  /// The current attempt, which remains current after it has succeeded.
  private @Nullable Attempt current;

  /// Outlives its attempt, so that the lease does not expire while a retry is failing.
  private @Nullable KeepAlive keepAlive;

  private volatile @Nullable ClientException lastFailure;

  DefaultRegistration(StoreWriter<?, V> writer, ByteString key, Duration ttl, Duration timeout) {
    this.runtime = writer.runtime();
    this.writer = writer;
    this.key = key;
    this.ttl =
        Duration.ofSeconds(Durations.requirePositive(ttl, "ttl").minusNanos(1).toSeconds() + 1);
    this.timeout = timeout;
    this.termination = new Termination(runtime.callbacks());
    this.serial = new SynchronizationContext((thread, bug) -> fail(Failures.translate(bug)));
  }

  /// Starts the registration, and waits until the key exists.
  Registration<V> start(V value) {
    ByteString encoded = writer.keyspace().encodeValue(value);
    runtime.register(this);
    termination.onEnd(failure -> serial.execute(this::stop));
    try {
      write(encoded);
    } catch (ClientException e) {
      termination.end(null);
      throw e;
    }
    return this;
  }

  @Override
  public void update(V value) {
    write(writer.keyspace().encodeValue(value));
  }

  private void write(ByteString value) {
    Update update = new Update(value, new CompletableFuture<>());
    serial.execute(() -> submit(update));
    try {
      runtime.await(update.written().copy(), timeout, Outcome.UNKNOWN);
    } catch (ClientException e) {
      throw Failures.explainTimeout(e, Optional.ofNullable(lastFailure));
    }
  }

  private void submit(Update update) {
    if (termination.hasEnded()) {
      update.written().completeExceptionally(endReason(Outcome.NOT_APPLIED));
      return;
    }
    Update superseded = pending;
    if (superseded != null) {
      var unused =
          update.written().whenComplete((written, failure) -> superseded.complete(failure));
    }
    pending = update;
    attempt(0);
  }

  private ClientException endReason(Outcome outcome) {
    ClientException failure = termination.failure();
    return failure != null
        ? failure
        : new ClientException(Reason.CLOSED, outcome, "the registration was closed", null);
  }

  /// A new value takes the key over, typically from an earlier run of the process. Other writes
  /// replace only a key that is missing or older than this registration's, as after a restore. So a
  /// process that resumes after a pause does not displace its successor.
  ///
  /// @param knownRevision a new value is written only if the key has not changed since, so that a
  ///   request that arrives late cannot undo a later update
  private Txn writeAndRead(long knownRevision) {
    RequestRange range = RequestRange.key(key);
    Txn write =
        pending != null
            ? Txn.when(Guard.modRevision(range, CompareResult.LESS, knownRevision + 1))
                .then(Put.of(key, pending.value()).lease(leaseId))
            : Txn.when(Guard.modRevision(range, CompareResult.LESS, ownedRevision()))
                .then(Put.of(key, requireNonNull(owned).getValue()).lease(leaseId))
                .otherwise(Txn.when(isDetached()).then(Put.leaseOnly(key, leaseId)));
    return writer.fence().around(write).then(Get.of(range));
  }

  private long ownedRevision() {
    return owned == null ? 0 : owned.getModRevision();
  }

  private Guard isDetached() {
    return Guard.lease(RequestRange.key(key), CompareResult.EQUAL, NO_LEASE);
  }

  private void attempt(int failures) {
    if (current != null) {
      current.abandon();
    }
    if (!termination.hasEnded()) {
      current = new Attempt(failures);
      current.watchKey();
    }
  }

  private void fail(ClientException failure) {
    if (termination.end(failure) && failure.reason() != Reason.CLOSED && owned != null) {
      log.log(Level.WARNING, "the registration of " + key.toStringUtf8() + " has ended", failure);
    }
  }

  private void stop() {
    if (pending != null) {
      pending.written().completeExceptionally(endReason(Outcome.UNKNOWN));
    }
    if (current != null) {
      current.abandon();
    }
    if (keepAlive != null) {
      keepAlive.close();
    }
    var unused =
        deleteIfDetached()
            .handle((response, error) -> true)
            .thenCompose(attempted -> runtime.revoke(leaseId, timeout))
            .thenRun(() -> {
              runtime.unregister(this);
              revoked.complete(true);
            });
  }

  /// Revoking the lease would miss a key that a plain put has just detached from it.
  private CompletableFuture<?> deleteIfDetached() {
    if (owned == null) {
      return CompletableFuture.completedFuture(true);
    }
    RequestRange range = RequestRange.key(key);
    Guard isSameKey = Guard.createRevision(range, CompareResult.EQUAL, owned.getCreateRevision());
    return writer
        .kv()
        .txn(writer.fence().around(Txn.when(isSameKey, isDetached()).then(Delete.of(range))));
  }

  @Override
  public CompletableFuture<?> onClientClose(ClientException reason) {
    fail(reason);
    return revoked;
  }

  @Override
  public Optional<ClientException> failure() {
    return termination.hasEnded() ? Optional.empty() : Optional.ofNullable(lastFailure);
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
    private @Nullable ClientWatcher watcher;
    private long seenRevision; // of the newest version, which the watch or the write has reported
    private boolean hasStartedWriting;
    private boolean abandoned;

    Attempt(int failures) {
      this.failures = failures;
    }

    void watchKey() {
      watcher = runtime.rpc().watch().watch(WatchSpec.of(RequestRange.key(key)), this, serial);
      then(watcher.created(), this::grantLease);
    }

    private void grantLease(long watchRevision) {
      then(
          runtime
              .rpc()
              .lease()
              .withTimeout(timeout)
              .grant(leaseId, ttl)
              .thenApply(granted -> true)
              .exceptionallyCompose(error ->
                  Failures.isLeaseExists(error)
                      ? CompletableFuture.completedFuture(false)
                      : CompletableFuture.failedFuture(error)),
          granted -> putKey(Math.max(watchRevision, ownedRevision())));
    }

    private void putKey(long knownRevision) {
      hasStartedWriting = true;
      keepAlive = runtime.rpc().lease().keepAlive(leaseId, ttl); // replaces the previous one
      then(keepAlive.lost(), this::onError);
      then(writer.kv().txn(writeAndRead(knownRevision)), this::onWritten);
    }

    private void onWritten(TxnResponse response) {
      if (!response.getSucceeded()) {
        fail(Failures.permitLost());
        return;
      }
      if (pending != null && !response.getResponses(0).getResponseTxn().getSucceeded()) {
        retry();
        return;
      }
      failures = 0;
      lastFailure = null;
      observe(response.getResponses(1).getResponseRange().getKvs(0));
      Update written = pending;
      pending = null;
      if (written != null) {
        written.written().complete(true);
      }
    }

    /// Adopts a version of the key, unless it is attached to someone else's lease.
    private void observe(KeyValue version) {
      boolean isOurs =
          version.getLease() == leaseId || (version.getLease() == NO_LEASE && owned != null);
      if (isOurs && version.getModRevision() > seenRevision) {
        seenRevision = version.getModRevision();
        owned = version;
      }
    }

    private <T> void then(CompletableFuture<T> step, Consumer<T> next) {
      var unused =
          step.whenComplete((result, error) ->
              serial.execute(() -> {
                if (error != null) {
                  onFailure(runtime.translate(error));
                } else if (!abandoned && !termination.hasEnded()) {
                  next.accept(result);
                }
              }));
    }

    @Override
    public void onEvents(List<Event> events) {
      if (abandoned) {
        return;
      }
      for (Event event : events) {
        // A member that lags can report a version that has been replaced.
        if (event.getType() == Event.EventType.PUT
            && event.getKv().getModRevision() > ownedRevision()) {
          observe(event.getKv());
        }
      }
      // The key of a delete event has no lease either.
      if (events.get(events.size() - 1).getKv().getLease() == NO_LEASE) {
        retry();
      }
    }

    @Override
    public void onDisconnect(RpcException cause) {
      lastFailure = runtime.translate(cause);
    }

    /// A cluster that was restored can have the lease without the key, and reports no deletion.
    @Override
    public void onReconnect() {
      if (hasStartedWriting) {
        retry();
      }
    }

    @Override
    public void onError(RpcException reason) {
      onFailure(runtime.translate(reason));
    }

    /// Once the key has existed, even a rejection is retried: nobody is waiting for the error, and
    /// an operator can fix its cause. Only a new value is given up.
    private void onFailure(ClientException failure) {
      if (abandoned) {
        return;
      }
      Update rejected = Failures.isTransient(failure) ? null : pending;
      if (rejected != null && owned == null) {
        fail(failure);
        return;
      }
      if (rejected != null) {
        pending = null;
        rejected.written().completeExceptionally(failure);
      }
      if (failures == 1) { // one failure is routine, and further ones would flood the log
        log.log(Level.WARNING, "cannot register " + key.toStringUtf8() + "; retrying", failure);
      }
      lastFailure = failure;
      retry();
    }

    private void retry() {
      if (!abandoned) {
        abandon();
        runtime.rpc().retryLater(failures + 1, () -> serial.execute(this::attemptAgain));
      }
    }

    private void attemptAgain() {
      if (current == this) { // otherwise, an update has started an attempt meanwhile
        attempt(failures + 1);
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
