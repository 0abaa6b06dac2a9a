package io.kvorum.client;

import static java.util.Objects.requireNonNull;

import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// A version of a key. Immutable.
public final class KeyValue<K, V> {
  private final K key;
  private final @Nullable V value; // null if it cannot be decoded
  private final @Nullable ClientException decodingFailure;
  private final long createRevision;
  private final long modRevision;
  private final long version;
  private final OptionalLong leaseId;

  /// Creates a version. Applications need this only to fake a client.
  public KeyValue(
      K key, V value, long createRevision, long modRevision, long version, OptionalLong leaseId) {
    this(key, value, null, createRevision, modRevision, version, leaseId);
  }

  KeyValue(
      K key,
      @Nullable V value,
      @Nullable ClientException decodingFailure,
      long createRevision,
      long modRevision,
      long version,
      OptionalLong leaseId) {
    this.key = key;
    this.value = value;
    this.decodingFailure = decodingFailure;
    this.createRevision = createRevision;
    this.modRevision = modRevision;
    this.version = version;
    this.leaseId = leaseId;
  }

  public K key() {
    return key;
  }

  /// Returns the value.
  ///
  /// @throws ClientException with the reason `CODEC_FAILED` if the codec rejected the stored bytes
  public V value() {
    if (value == null) {
      throw Failures.copyOf(requireNonNull(decodingFailure));
    }
    return value;
  }

  /// The revision that last created the key.
  public long createRevision() {
    return createRevision;
  }

  /// The revision that wrote this version.
  public long modRevision() {
    return modRevision;
  }

  /// The number of writes since the key was created, starting at 1.
  public long version() {
    return version;
  }

  /// The lease that the key is attached to. Empty if there is none, and for a key that was put with
  /// a TTL, which shares its lease with unrelated keys.
  public OptionalLong leaseId() {
    return leaseId;
  }

  private List<?> fields() {
    return Arrays.asList(key, value, createRevision, modRevision, version, leaseId);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof KeyValue<?, ?> that && fields().equals(that.fields());
  }

  @Override
  public int hashCode() {
    return fields().hashCode();
  }

  @Override
  public String toString() {
    return key + "=" + (value == null ? "(undecodable)" : value) + "@" + modRevision;
  }
}
