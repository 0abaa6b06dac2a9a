package io.kvorum.client;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.grpc.SynchronizationContext;
import io.kvorum.client.CacheSubscription.Change;
import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.RequestRange;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.mvcc.Event;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The implementation of [Cache]. A [Reflector] updates it on the core's threads, without codecs or
/// callbacks, so the application cannot delay it.
///
/// Only `serial` writes the state. It locks `entries` to publish whole revisions to readers.
final class DefaultCache<K, V> implements Cache<K, V>, ClientRuntime.Resource {
  private static final System.Logger log = System.getLogger(Cache.class.getName());

  private final ClientRuntime runtime;
  private final Keyspace<K, V> keyspace;
  private final RequestRange range;
  private final Duration loadTimeout;
  private final Termination termination;
  private final Executor serial;
  private final Set<CacheSubscription<K, V>> subscriptions = new CopyOnWriteArraySet<>();

  // Guarded by `entries`.
  private final Map<ByteString, CacheEntry<K, V>> entries =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());
  private long revision;

  private boolean wasSynced;

  /// The time since the cache was last synced. Null while it is synced, and after it has ended.
  private volatile @Nullable Outage outage =
      new Outage(System.nanoTime(), null, new CompletableFuture<>());

  /// @param cause the latest failure, or null while the first load has had none
  /// @param over completes when it has ended, or fails if the first load has been denied
  private record Outage(
      long startNanos, @Nullable ClientException cause, CompletableFuture<Boolean> over) {}

  DefaultCache(
      ClientRuntime runtime, Keyspace<K, V> keyspace, RequestRange range, Duration loadTimeout) {
    this.range = range;
    this.loadTimeout = loadTimeout;
    this.runtime = runtime;
    this.keyspace = keyspace;
    this.termination = new Termination(runtime.callbacks());
    this.serial = new SynchronizationContext((thread, bug) -> fail(Failures.translate(bug)));
  }

  Cache<K, V> start() {
    runtime.register(this);
    runtime.caches().add(name(), this);
    Reflector reflector = new Reflector(runtime, range, loadTimeout, this, serial);
    termination.onEnd(failure -> {
      runtime.unregister(this);
      runtime.caches().remove(this);
      subscriptions.forEach(subscription -> subscription.termination().end(failure));
      serial.execute(reflector::stop);
      serial.execute(this::onSynced); // wakes the waiters
    });
    serial.execute(reflector::list);
    return this;
  }

  /// The key or the prefix, including any namespace.
  String name() {
    return range.key().toStringUtf8();
  }

  @Override
  public boolean isSynced() {
    return outage == null && !termination.hasEnded();
  }

  @Override
  public Duration staleness() {
    Outage current = outage;
    return current == null
        ? Duration.ZERO
        : Duration.ofNanos(System.nanoTime() - current.startNanos());
  }

  @Override
  public Optional<ClientException> failure() {
    return Optional.ofNullable(outage).map(Outage::cause);
  }

  @Override
  public void awaitSynced(Duration timeout) {
    Outage awaited = outage;
    try {
      if (awaited != null) {
        awaited.over().get(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
      }
    } catch (TimeoutException e) {
      ClientException cause = failure().orElse(null);
      String message =
          "the cache is not synced after "
              + timeout
              + (cause == null ? "" : ": " + cause.getMessage());
      throw new ClientException(Reason.TIMEOUT, Outcome.NOT_APPLIED, message, cause);
    } catch (ExecutionException e) {
      throw Failures.copyOf(Failures.translate(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Failures.interrupted(Outcome.NOT_APPLIED);
    }
    if (termination.hasEnded()) {
      ClientException failure = termination.failure();
      throw failure != null
          ? failure
          : new ClientException(Reason.CLOSED, Outcome.NOT_APPLIED, "the cache was closed", null);
    }
  }

  @Override
  public Optional<KeyValue<K, V>> get(K key) {
    ByteString stored = keyspace.encodeKey(key);
    if (!range.contains(stored)) {
      throw new IllegalArgumentException("the cache does not cover the key " + key);
    }
    awaitLoaded();
    CacheEntry<K, V> entry;
    synchronized (entries) {
      entry = entries.get(stored);
    }
    return entry == null ? Optional.empty() : entry.decode();
  }

  @Override
  public Contents<K, V> contents() {
    awaitLoaded();
    long copiedRevision;
    List<CacheEntry<K, V>> copy;
    synchronized (entries) {
      copiedRevision = revision;
      copy = new ArrayList<>(entries.values());
    }
    return new Copy<>(
        copiedRevision, copy.stream().flatMap(entry -> entry.decode().stream()).toList());
  }

  private void awaitLoaded() {
    if (revision() == 0) {
      awaitSynced(loadTimeout);
    }
  }

  private record Copy<K, V>(long revision, List<KeyValue<K, V>> keyValues)
      implements Contents<K, V> {}

  @Override
  public Subscription subscribe(Consumer<WatchEvent<K, V>> listener) {
    CacheSubscription<K, V> subscription =
        new CacheSubscription<>(requireNonNull(listener, "listener"), runtime.callbacks());
    serial.execute(() -> {
      subscriptions.add(subscription);
      subscription.termination().onEnd(failure -> subscriptions.remove(subscription));
      if (termination.hasEnded()) {
        subscription.termination().end(termination.failure());
        return;
      }
      List<Change<K, V>> initial = new ArrayList<>();
      entries.forEach(
          (key, entry) -> initial.add(new Change<>(key, null, entry, entry.modRevision())));
      subscription.enqueue(initial);
    });
    return subscription;
  }

  /// Replaces the contents with a listing. Keys that it lacks were deleted in the meantime.
  void replace(List<io.kvorum.proto.mvcc.KeyValue> listed, long listRevision) {
    Set<ByteString> missing = new LinkedHashSet<>(entries.keySet());
    List<Change<K, V>> changes = new ArrayList<>();
    synchronized (entries) {
      for (var stored : listed) {
        missing.remove(stored.getKey());
        CacheEntry<K, V> cached = entries.get(stored.getKey());
        if (cached == null || !cached.stored().equals(stored)) { // a restore reuses revisions
          changes.add(put(stored));
        }
      }
      missing.forEach(key -> changes.add(remove(key, listRevision)));
      revision = listRevision;
    }
    subscriptions.forEach(subscription -> subscription.enqueue(changes));
  }

  long revision() {
    synchronized (entries) {
      return revision;
    }
  }

  /// Returns a test of whether a read of the newest key at the current [#revision] agrees with the
  /// current contents. Keys that were written together are equally new.
  Predicate<RangeResponse> fingerprint() {
    int count = entries.size();
    long newestRevision =
        entries.values().stream().mapToLong(CacheEntry::modRevision).max().orElse(0);
    List<io.kvorum.proto.mvcc.KeyValue> newest =
        entries.values().stream()
            .filter(entry -> entry.modRevision() == newestRevision)
            .map(CacheEntry::stored)
            .toList();
    return response -> response.getCount() == count && newest.containsAll(response.getKvsList());
  }

  /// Applies the events of one or more whole revisions.
  void apply(List<Event> events) {
    List<Change<K, V>> changes = new ArrayList<>();
    synchronized (entries) {
      for (Event event : events) {
        revision = event.getKv().getModRevision();
        changes.add(
            event.getType() == Event.EventType.DELETE
                ? remove(event.getKv().getKey(), revision)
                : put(event.getKv()));
      }
    }
    subscriptions.forEach(subscription -> subscription.enqueue(changes));
  }

  private Change<K, V> put(io.kvorum.proto.mvcc.KeyValue stored) {
    ByteString key = stored.getKey();
    CacheEntry<K, V> entry = new CacheEntry<>(keyspace, stored);
    return new Change<>(key, entries.put(key, entry), entry, entry.modRevision());
  }

  private Change<K, V> remove(ByteString key, long deleteRevision) {
    return new Change<>(key, entries.remove(key), null, deleteRevision);
  }

  /// Records that nothing has changed up to `progressRevision`, which a lagging member can report
  /// lower than the cache's own.
  void advance(long progressRevision) {
    synchronized (entries) {
      revision = Math.max(revision, progressRevision);
    }
  }

  void onSynced() {
    wasSynced = true;
    Outage ended = outage;
    outage = null;
    if (ended != null) {
      ended.over().complete(true);
    }
  }

  void onUnsynced(ClientException cause) {
    Outage current = outage;
    if (termination.hasEnded()) {
      return;
    }
    if (current == null) {
      outage = new Outage(System.nanoTime(), cause, new CompletableFuture<>());
    } else if (!wasSynced && Failures.isDenial(cause)) {
      // That is probably a wrong setting, so those who wait for the first load are told.
      outage = new Outage(current.startNanos(), cause, new CompletableFuture<>());
      current.over().completeExceptionally(cause);
    } else {
      outage = new Outage(current.startNanos(), cause, current.over());
    }
  }

  void fail(ClientException failure) {
    if (termination.end(failure) && failure.reason() != Reason.CLOSED) {
      log.log(Level.WARNING, "a cache has failed, and is no longer updated", failure);
    }
  }

  @Override
  public CompletableFuture<?> onClientClose(ClientException reason) {
    fail(reason);
    return CompletableFuture.completedFuture(true);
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
