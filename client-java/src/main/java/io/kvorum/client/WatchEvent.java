package io.kvorum.client;

import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A change to a key. Immutable.
public final class WatchEvent<K, V> {
  private final K key;
  private final long revision;
  private final @Nullable KeyValue<K, V> previous;
  private final @Nullable KeyValue<K, V> current;

  /// Creates an event, in which null means absent. Applications need this only to fake a client.
  public WatchEvent(
      K key, long revision, @Nullable KeyValue<K, V> previous, @Nullable KeyValue<K, V> current) {
    this.key = key;
    this.revision = revision;
    this.previous = previous;
    this.current = current;
  }

  public K key() {
    return key;
  }

  /// The revision of the change. For a deletion that a [Cache] has inferred, it is the revision at
  /// which the key was found to be missing.
  public long revision() {
    return revision;
  }

  /// The version that the change wrote, or empty if the key was deleted or its lease ended.
  public Optional<KeyValue<K, V>> current() {
    return Optional.ofNullable(current);
  }

  /// The version before the change, or empty if the key was created. For a watch, it is also empty
  /// if that version has been compacted. For a cache, it is the last one that the listener saw.
  public Optional<KeyValue<K, V>> previous() {
    return Optional.ofNullable(previous);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof WatchEvent<?, ?> that
        && key.equals(that.key)
        && revision == that.revision
        && Objects.equals(previous, that.previous)
        && Objects.equals(current, that.current);
  }

  @Override
  public int hashCode() {
    return Objects.hash(key, revision, previous, current);
  }

  @Override
  public String toString() {
    return current == null ? key + " deleted@" + revision : current.toString();
  }
}
