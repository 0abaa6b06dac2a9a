package io.kvorum.client;

/// A key that exists for as long as its client is running; see [KeyValueStore#register].
/// Thread-safe.
///
/// @param <V> the type of the value
public interface Registration<V> extends Subscription {
  /// Changes the key's value, which is also the value that it is created with from now on. Like
  /// `register`, it takes the key over from any other owner.
  ///
  /// @throws ClientException with the outcome `UNKNOWN` after the call timeout or an interrupt, in
  ///   which case the client keeps trying. If the cluster rejects the value, the previous one stays
  void update(V value);

  /// Deletes the key, and waits up to the call timeout for that, except in a callback.
  @Override
  void close();
}
