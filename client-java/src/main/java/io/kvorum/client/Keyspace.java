package io.kvorum.client;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.RequestRange;
import java.util.OptionalLong;

/// Converts between an application's keys and values and the store's bytes. Its methods run codecs,
/// which are application code, and throw [ClientException] if one fails.
///
/// @param namespace the prefix of every stored key
record Keyspace<K, V>(ByteString namespace, Codec<K> keys, Codec<V> values) {
  static final Keyspace<String, String> ROOT =
      new Keyspace<>(ByteString.EMPTY, Codec.string(), Codec.string());

  Keyspace {
    requireNonNull(keys, "keys");
    requireNonNull(values, "values");
  }

  /// Returns the keyspace of the keys that start with `prefix`.
  Keyspace<K, V> nested(String prefix) {
    return new Keyspace<>(namespace.concat(ROOT.encodePrefix(prefix)), keys, values);
  }

  /// Returns the stored form of a key. An empty key is invalid in a namespace too, so that code
  /// behaves the same with and without one.
  ByteString encodeKey(K key) {
    ByteString encoded = encodePrefix(key);
    if (encoded.size() == namespace.size()) {
      throw new ClientException(
          Reason.INVALID_ARGUMENT, Outcome.NOT_APPLIED, "the key is empty", null);
    }
    return encoded;
  }

  /// Like [#encodeKey], for a prefix or a bound, which can be empty.
  ByteString encodePrefix(K prefix) {
    return namespace.concat(encode(keys, prefix, "key"));
  }

  RequestRange keyRange(K key) {
    return RequestRange.key(encodeKey(key));
  }

  /// Returns the range of the keys that start with `prefix`.
  RequestRange prefixRange(K prefix) {
    return RequestRange.prefix(encodePrefix(prefix));
  }

  /// Returns the range of the keys in `[from, to)`, avoiding the bounds that have a special meaning
  /// in the etcd API: the empty key and a single zero byte.
  RequestRange range(K from, K to) {
    ByteString start = encodePrefix(from);
    ByteString end = encodePrefix(to);
    if (start.isEmpty()) {
      start = RequestRange.successor(start);
    }
    if (ByteString.unsignedLexicographicalComparator().compare(start, end) < 0) {
      return RequestRange.between(start, end);
    }
    return RequestRange.between(RequestRange.successor(start), RequestRange.successor(start));
  }

  ByteString encodeValue(V value) {
    return encode(values, value, "value");
  }

  K decodeKey(ByteString storedKey) {
    return decode(keys, storedKey.substring(namespace.size()), "the key", storedKey);
  }

  V decodeValue(ByteString storedKey, ByteString value) {
    return decode(values, value, "the value of", storedKey);
  }

  /// Fails only if the key cannot be decoded. [KeyValue#value] reports a failure of the value.
  KeyValue<K, V> decode(io.kvorum.proto.mvcc.KeyValue stored) {
    K key = decodeKey(stored.getKey());
    V value = null;
    ClientException failure = null;
    try {
      value = decodeValue(stored.getKey(), stored.getValue());
    } catch (ClientException e) {
      failure = e;
    }
    return new KeyValue<>(
        key,
        value,
        failure,
        stored.getCreateRevision(),
        stored.getModRevision(),
        stored.getVersion(),
        stored.getLease() == 0 || TtlLeases.isShared(stored.getLease())
            ? OptionalLong.empty()
            : OptionalLong.of(stored.getLease()));
  }

  private static <T> ByteString encode(Codec<T> codec, T object, String role) {
    requireNonNull(object, role);
    try {
      return ByteString.copyFrom(codec.encode(object));
    } catch (Exception e) {
      throw codecFailed("cannot encode the " + role, e);
    }
  }

  private static <T> T decode(Codec<T> codec, ByteString bytes, String role, ByteString key) {
    try {
      return requireNonNull(codec.decode(bytes.toByteArray()), "the codec returned null");
    } catch (Exception e) {
      throw codecFailed("cannot decode " + role + " '" + key.toStringUtf8() + "'", e);
    }
  }

  private static ClientException codecFailed(String message, Exception cause) {
    if (cause instanceof InterruptedException) {
      Thread.currentThread().interrupt();
    }
    return new ClientException(Reason.CODEC_FAILED, Outcome.NOT_APPLIED, message, cause);
  }
}
