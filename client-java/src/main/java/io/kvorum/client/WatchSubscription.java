package io.kvorum.client;

import static java.util.Objects.requireNonNull;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.ClientWatcher;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.WatchObserver;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.proto.mvcc.Event;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Connects a watch of the core to a [WatchListener]. The core buffers the events, resumes the
/// watch, calls this class serially on the callback executor, and reports the client's close.
final class WatchSubscription<K, V> implements Subscription, WatchObserver {
  private static final System.Logger log = System.getLogger(WatchSubscription.class.getName());

  private final ClientRuntime runtime;
  private final Keyspace<K, V> keyspace;
  private final WatchSpec spec;
  private final Duration timeout;
  private final WatchListener<K, V> listener;
  private final Termination termination;

  private volatile @Nullable ClientWatcher coreWatcher; // null until it has been created

  /// Changes up to this revision precede the watch. Written before the first callback.
  private long skippedRevision;

  /// The highest revision that the cluster is known to have reached.
  private long seenRevision;

  WatchSubscription(
      ClientRuntime runtime,
      Keyspace<K, V> keyspace,
      WatchSpec spec,
      Duration timeout,
      WatchListener<K, V> listener) {
    this.runtime = runtime;
    this.keyspace = keyspace;
    this.spec = spec.withPrevKv();
    this.timeout = timeout;
    this.listener = requireNonNull(listener, "listener");
    this.termination = new Termination(runtime.callbacks());
  }

  /// Starts the watch, and waits until the server has created it. Callbacks are held back until
  /// then, so that a failure is either thrown or passed to the listener, but never both.
  Subscription start() {
    runtime.checkOpen();
    CompletableFuture<Boolean> started = new CompletableFuture<>();
    Executor onceStarted =
        task -> {
          var unused = started.thenRunAsync(task, runtime.callbacks());
        };
    ClientWatcher watcher = runtime.rpc().watch().watch(spec, this, onceStarted);
    termination.onEnd(failure -> watcher.close());
    try {
      seenRevision = runtime.await(watcher.created(), timeout, Outcome.NOT_APPLIED);
      if (spec.request().getStartRevision() == 0) {
        skippedRevision = clusterRevision();
      }
    } catch (ClientException e) {
      close();
      throw Failures.explainTimeout(e, watcher.disconnectCause().map(runtime::translate));
    }
    coreWatcher = watcher;
    started.complete(true);
    return this;
  }

  /// A watch starts at its member's revision, which can lag behind a write that another member has
  /// acknowledged. A linearizable read cannot. It reads a key that the watch has permission for.
  private long clusterRevision() {
    Get get = Get.of(RequestRange.key(spec.request().getKey())).countOnly();
    return runtime
        .await(runtime.rpc().kv().withTimeout(timeout).get(get), Outcome.NOT_APPLIED)
        .getHeader()
        .getRevision();
  }

  @Override
  public void onProgress(long revision) {
    seenRevision = Math.max(seenRevision, revision);
  }

  /// A cluster that was restored accepts the watch, and skips all changes below its revision.
  @Override
  public void onReconnect() {
    while (!termination.hasEnded()) {
      try {
        long revision = clusterRevision();
        if (revision < seenRevision) {
          String message =
              "the cluster has gone back from revision " + seenRevision + " to " + revision;
          fail(new ClientException(Reason.FUTURE_REVISION, Outcome.NOT_APPLIED, message, null));
        }
        return;
      } catch (ClientException e) {
        if (e.reason() != Reason.UNAVAILABLE && e.reason() != Reason.TIMEOUT) {
          log.log(Level.DEBUG, "cannot check the revision of a resumed watch", e);
          return;
        }
      }
    }
  }

  @Override
  public void onEvents(List<Event> events) {
    onProgress(events.get(events.size() - 1).getKv().getModRevision());
    List<WatchEvent<K, V>> decoded;
    try {
      decoded =
          events.stream()
              .filter(event -> event.getKv().getModRevision() > skippedRevision)
              .map(this::decode)
              .toList();
    } catch (ClientException e) {
      fail(e);
      return;
    }
    try {
      if (!decoded.isEmpty() && !termination.hasEnded()) {
        listener.onEvents(decoded);
      }
    } catch (Throwable e) { // an Error, too, must reach the owner
      fail(Failures.listenerFailed(e));
    }
  }

  private WatchEvent<K, V> decode(Event event) {
    KeyValue<K, V> current =
        event.getType() == Event.EventType.DELETE ? null : keyspace.decode(event.getKv());
    return new WatchEvent<>(
        current == null ? keyspace.decodeKey(event.getKv().getKey()) : current.key(),
        event.getKv().getModRevision(),
        event.hasPrevKv() ? keyspace.decode(event.getPrevKv()) : null,
        current);
  }

  @Override
  public void onError(RpcException reason) {
    fail(runtime.translate(reason));
  }

  private void fail(ClientException failure) {
    if (termination.end(failure)) {
      try {
        listener.onError(failure);
      } catch (RuntimeException e) {
        log.log(Level.WARNING, "a watch listener's onError threw an exception", e);
      }
    }
  }

  @Override
  public Optional<ClientException> failure() {
    return Optional.ofNullable(coreWatcher)
        .filter(watcher -> !termination.hasEnded())
        .flatMap(ClientWatcher::disconnectCause)
        .map(runtime::translate);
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
