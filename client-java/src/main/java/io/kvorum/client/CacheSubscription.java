package io.kvorum.client;

import com.google.protobuf.ByteString;
import java.lang.System.Logger.Level;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Delivers the changes of a cache to one listener. Thread-safe.
///
/// Undelivered changes of the same key are merged, and vanish if the key came and went unseen. The
/// queue therefore never exceeds the keys that are cached plus those that the listener knows.
final class CacheSubscription<K, V> implements Subscription {
  private static final System.Logger log = System.getLogger(Cache.class.getName());

  /// Changes per task, after which other callbacks get their turn on the executor.
  private static final int MAX_BATCH_CHANGES = 256;

  /// A transition of one key, in which null means absent.
  record Change<K, V>(
      ByteString key,
      @Nullable CacheEntry<K, V> before,
      @Nullable CacheEntry<K, V> after,
      long revision) {
    /// Runs the codecs, and returns empty if the key cannot be decoded.
    Optional<WatchEvent<K, V>> toEvent() {
      Optional<KeyValue<K, V>> previous = decode(before);
      Optional<KeyValue<K, V>> current = decode(after);
      return current
          .or(() -> previous)
          .map(any ->
              new WatchEvent<>(any.key(), revision, previous.orElse(null), current.orElse(null)));
    }

    private Optional<KeyValue<K, V>> decode(@Nullable CacheEntry<K, V> entry) {
      return entry == null ? Optional.empty() : entry.decode();
    }
  }

  private final Consumer<WatchEvent<K, V>> listener;
  private final Executor callbacks;
  private final Termination termination;

  // Guarded by `pending`.
  private final Map<ByteString, Change<K, V>> pending = new LinkedHashMap<>();
  private boolean delivering;

  CacheSubscription(Consumer<WatchEvent<K, V>> listener, Executor callbacks) {
    this.listener = listener;
    this.callbacks = callbacks;
    this.termination = new Termination(callbacks);
  }

  Termination termination() {
    return termination;
  }

  void enqueue(List<Change<K, V>> changes) {
    synchronized (pending) {
      changes.forEach(this::merge);
      if (delivering || pending.isEmpty()) {
        return;
      }
      delivering = true;
    }
    callbacks.execute(this::deliver);
  }

  private void merge(Change<K, V> change) {
    Change<K, V> earlier = pending.remove(change.key());
    CacheEntry<K, V> before = earlier == null ? change.before() : earlier.before();
    if (before != null || change.after() != null) {
      pending.put(
          change.key(), new Change<>(change.key(), before, change.after(), change.revision()));
    }
  }

  private void deliver() {
    for (int i = 0; i < MAX_BATCH_CHANGES; i++) {
      Change<K, V> change = poll();
      if (change == null) {
        return;
      }
      try {
        change.toEvent().filter(event -> !termination.hasEnded()).ifPresent(listener);
      } catch (Throwable e) { // an Error, too, must not stop the delivery
        log.log(Level.WARNING, "a cache listener failed on " + change.key().toStringUtf8(), e);
      }
    }
    callbacks.execute(this::deliver);
  }

  /// Takes the oldest change, or ends the delivery and returns null.
  private @Nullable Change<K, V> poll() {
    synchronized (pending) {
      if (termination.hasEnded()) {
        pending.clear();
      }
      Iterator<Change<K, V>> changes = pending.values().iterator();
      delivering = changes.hasNext();
      return delivering ? pending.remove(changes.next().key()) : null;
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
